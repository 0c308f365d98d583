package dev.lockstep.raft.transport.netty.platform;

import io.netty.util.concurrent.FastThreadLocal;

/**
 * Removes the caches that Netty leaves in an application's thread. A pooled thread would keep them,
 * and with them the class loader of an application that has been undeployed.
 */
public final class NettyThreadLocals {
    private NettyThreadLocals() {}

    /** Work that calls Netty. */
    @FunctionalInterface
    public interface Work<E extends Exception> {
        void run() throws E;
    }

    /** Work that calls Netty and returns a value. */
    @FunctionalInterface
    public interface Factory<T, E extends Exception> {
        T create() throws E;
    }

    /** Runs work like {@link #create}. */
    public static <E extends Exception> void run(Work<E> work) throws E {
        boolean unused =
                create(
                        () -> {
                            work.run();
                            return true;
                        });
    }

    /** Runs a factory, and cleans the thread unless the application itself uses Netty on it. */
    public static <T, E extends Exception> T create(Factory<T, E> factory) throws E {
        boolean wasClean = FastThreadLocal.size() == 0;
        try {
            return factory.create();
        } finally {
            if (wasClean) {
                FastThreadLocal.removeAll();
            }
        }
    }
}
