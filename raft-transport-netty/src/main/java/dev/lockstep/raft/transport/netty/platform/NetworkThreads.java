package dev.lockstep.raft.transport.netty.platform;

import dev.lockstep.raft.concurrent.PlatformThread;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.util.concurrent.ThreadFactory;

/** Creates the threads of transports, servers and clients. None inherits thread locals. */
public final class NetworkThreads {
    private NetworkThreads() {}

    /** Creates a daemon for work that may block. */
    public static Thread daemon(Runnable task, String name) {
        return PlatformThread.newDaemon(name, task);
    }

    /**
     * Returns a factory of numbered daemons for work that may block. They are plain threads,
     * because BlockHound forbids blocking on a {@link FastThreadLocalThread}.
     */
    public static ThreadFactory forPool(String poolName) {
        return new DefaultThreadFactory(poolName, true) {
            @Override
            protected Thread newThread(Runnable task, String name) {
                return daemon(task, name);
            }
        };
    }

    /** Returns a factory of numbered daemons for Netty's event loops. */
    public static ThreadFactory forLoops(String poolName) {
        return new DefaultThreadFactory(poolName, true) {
            @Override
            protected Thread newThread(Runnable loop, String name) {
                return loopStarter(loop, name);
            }
        };
    }

    /**
     * Returns a thread that starts the thread of an event loop, and then ends. Netty's class of
     * thread always copies the thread locals of its creator, so its creator must have none.
     */
    static Thread loopStarter(Runnable loop, String name) {
        return daemon(() -> startLoop(loop, name), name + "-starter");
    }

    private static void startLoop(Runnable loop, String name) {
        try {
            new FastThreadLocalThread(loop, name).start();
        } catch (OutOfMemoryError atThreadLimit) {
            Thread.currentThread().setName(name);
            loop.run();
        }
    }
}
