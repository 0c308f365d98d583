package dev.lockstep.raft.transport.netty.platform;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.util.concurrent.ThreadFactory;

/** Creates the threads of transports, servers and clients. */
public final class NetworkThreads {
    private NetworkThreads() {}

    /** Creates a daemon for work that may block. */
    public static Thread daemon(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    /**
     * Returns a factory of numbered daemons for work that may block. They are plain threads,
     * because BlockHound forbids blocking on a {@link FastThreadLocalThread}.
     */
    public static ThreadFactory forPool(String poolName) {
        return new DefaultThreadFactory(poolName, true) {
            @Override
            protected Thread newThread(Runnable task, String name) {
                return new Thread(task, name);
            }
        };
    }

    /**
     * Returns a factory of numbered daemons for a client's event loop group. They inherit no thread
     * locals, because the first caller starts the loop, which then serves all callers.
     */
    public static ThreadFactory forClientLoop(String poolName) {
        return new DefaultThreadFactory(poolName, true) {
            @Override
            protected Thread newThread(Runnable loop, String name) {
                return launcher(loop, name);
            }
        };
    }

    /**
     * Creates a thread that starts the loop's own thread and ends. Netty's caches are fast only on
     * a {@link FastThreadLocalThread}, which always inherits, so its parent must have no thread
     * locals. An event loop adopts whichever thread runs it, so the caller need not wait.
     */
    private static Thread launcher(Runnable loop, String name) {
        Thread thread = new Thread(null, () -> launch(loop, name), "lockstep-launcher", 0, false);
        // Later JDKs than 17 give such a thread the system class loader.
        thread.setContextClassLoader(Thread.currentThread().getContextClassLoader());
        return thread;
    }

    private static void launch(Runnable loop, String name) {
        try {
            new FastThreadLocalThread(loop, name).start();
        } catch (OutOfMemoryError noThread) {
            // Netty counts the loop as started, so its tasks would otherwise wait forever.
            Thread.currentThread().setName(name);
            loop.run();
        }
    }
}
