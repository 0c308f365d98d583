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
}
