package dev.lockstep.raft.client.wire;

import java.util.Objects;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Supplies a thread that a client's first caller starts, and that then serves all callers.
 *
 * <p>A thread copies {@link InheritableThreadLocal} values when it is constructed. This factory
 * constructs it with the client, so that it has the builder's values and not the first caller's
 * tenant. The context class loader is that of the first caller, because a builder on a pool's
 * thread may lack the application's.
 */
public final class PreparedThreadFactory implements ThreadFactory {
    private final ThreadFactory factory;
    private final AtomicReference<@Nullable Thread> prepared = new AtomicReference<>();
    private volatile @Nullable Runnable firstTask;

    /** Constructs the factory's first thread now. */
    public PreparedThreadFactory(ThreadFactory factory) {
        this.factory = factory;
        prepared.set(factory.newThread(() -> Objects.requireNonNull(firstTask).run()));
    }

    @Override
    public Thread newThread(Runnable task) {
        Thread thread = prepared.getAndSet(null); // null if an error has ended that thread
        if (thread == null || !canStart(thread)) {
            return factory.newThread(task);
        }
        firstTask = task;
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        // A security manager may forbid the change.
        if (!Objects.equals(loader, thread.getContextClassLoader())) {
            thread.setContextClassLoader(loader);
        }
        return thread;
    }

    /** Before Java 19, the application may have destroyed the builder's thread group. */
    @SuppressWarnings("removal")
    private static boolean canStart(Thread thread) {
        return Runtime.version().feature() >= 19 || !thread.getThreadGroup().isDestroyed();
    }
}
