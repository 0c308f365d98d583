package dev.lockstep.raft.client.wire;

import java.util.Objects;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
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

    /** Constructs the first thread, with the factory that the function returns for its group. */
    public PreparedThreadFactory(Function<ThreadGroup, ThreadFactory> factories) {
        factory = factories.apply(lastingGroup());
        prepared.set(factory.newThread(() -> Objects.requireNonNull(firstTask).run()));
    }

    @Override
    public Thread newThread(Runnable task) {
        Thread thread = prepared.getAndSet(null);
        if (thread == null) {
            return factory.newThread(task); // replaces a thread that an error has ended
        }
        firstTask = task;
        thread.setContextClassLoader(Thread.currentThread().getContextClassLoader());
        return thread;
    }

    /** Returns "main" or its like. A thread cannot start in a group that was destroyed. */
    private static ThreadGroup lastingGroup() {
        ThreadGroup group = Objects.requireNonNull(Thread.currentThread().getThreadGroup());
        while (group.getParent() != null && group.getParent().getParent() != null) {
            group = group.getParent();
        }
        return group;
    }
}
