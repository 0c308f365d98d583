package dev.lockstep.raft.testkit.cluster;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A future that advances virtual time while a caller waits for it or for a dependent stage.
 * Asynchronous stages and timeouts also run in virtual time.
 */
final class SimulatedFuture<T> extends CompletableFuture<T> {
    private final TestThread thread;

    SimulatedFuture(TestThread thread) {
        this.thread = thread;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new SimulatedFuture<>(thread);
    }

    /** The JDK's minimal stage would derive plain futures, which do not advance virtual time. */
    @Override
    public CompletionStage<T> minimalCompletionStage() {
        return copy();
    }

    @Override
    public Executor defaultExecutor() {
        return task -> thread.later(0, task);
    }

    @Override
    public T join() {
        thread.await(this);
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        thread.await(this);
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit)
            throws InterruptedException, ExecutionException, TimeoutException {
        if (!isDone() && !thread.passUntil(this::isDone, unit.toNanos(timeout))) {
            throw new TimeoutException(
                    "timed out after " + timeout + " " + unit + " of virtual time");
        }
        return super.get();
    }

    @Override
    public CompletableFuture<T> orTimeout(long timeout, TimeUnit unit) {
        thread.later(
                unit.toNanos(timeout),
                () ->
                        completeExceptionally(
                                new TimeoutException(
                                        "timed out after "
                                                + timeout
                                                + " "
                                                + unit
                                                + " of virtual time")));
        return this;
    }

    @Override
    public CompletableFuture<T> completeOnTimeout(T value, long timeout, TimeUnit unit) {
        thread.later(unit.toNanos(timeout), () -> complete(value));
        return this;
    }
}
