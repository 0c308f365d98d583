package dev.lockstep.raft.client.routing;

import dev.lockstep.raft.runtime.request.GuardedFuture;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Brings a call's outcome to the application's future, which checks waits as that of a local call
 * does. It also tells the event loop whether anyone still waits. Thread-safe.
 */
final class Delivery<T> implements GuardedFuture.Call, Runnable {
    private final CallbackThread callbacks;
    private final boolean direct;

    /** Replaced once it is complete: every derived future refers to this object. */
    private volatile CompletableFuture<T> future = GuardedFuture.of(this);

    private volatile @Nullable Future<?> wrapper;
    private final AtomicReference<@Nullable Runnable> completion = new AtomicReference<>();

    /** Creates a delivery that runs on the event loop if it is direct, and as a callback if not. */
    Delivery(CallbackThread callbacks, boolean direct) {
        this.callbacks = callbacks;
        this.direct = direct;
    }

    /** Returns the application's future. Call this before the call starts. */
    CompletableFuture<T> future() {
        return future;
    }

    boolean isAbandoned() {
        Future<?> outer = wrapper;
        return future.isDone() || (outer != null && outer.isDone());
    }

    /** Runs the task that completes the future, exactly once. Call this on the event loop. */
    void deliver(Runnable task) {
        if (direct) {
            complete(task);
            return;
        }
        completion.set(task);
        callbacks.submit(this);
    }

    @Override
    public void run() {
        Runnable task = completion.getAndSet(null);
        if (task != null) {
            complete(task);
        }
    }

    private void complete(Runnable task) {
        task.run();
        future = CompletableFuture.completedFuture(null);
        wrapper = null;
    }

    @Override
    public void abandonWith(Future<?> outer) {
        wrapper = outer;
    }

    @Override
    public boolean mayNeedCurrentThread() {
        return !direct && (callbacks.inThread() || callbacks.inApplicationExecutor());
    }

    @Override
    public @Nullable IllegalStateException deadlock() {
        return future.isDone() ? null : callbacks.deadlock();
    }

    @Override
    public void helpDeliver() {
        if (callbacks.inApplicationExecutor()) {
            run();
        }
    }
}
