package dev.lockstep.raft.coordination.client.callback;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** A future that a callback task completes, and that other callbacks can wait for. */
public final class CallbackFuture<T> extends CompletableFuture<T> {
    private final Callbacks callbacks;
    private final @Nullable CallbackSource source;

    /** Set if a timeout or another future may end a wait, which is then never refused. */
    private volatile boolean mayEndOtherwise;

    public CallbackFuture(Callbacks callbacks, @Nullable CallbackSource source) {
        this.callbacks = callbacks;
        this.source = source;
    }

    /**
     * Copies a future that several callers share. Each copy completes in its own task.
     *
     * @param source the source whose task completes the shared future, if any
     */
    public static <T> CompletableFuture<T> copyOf(
            CompletableFuture<T> shared, Callbacks callbacks, @Nullable CallbackSource source) {
        if (shared.isDone()) {
            return shared.copy();
        }
        CompletableFuture<T> copy = new CallbackFuture<>(callbacks, source);
        CompletableFuture<T> unused =
                shared.whenCompleteAsync(
                        (value, failure) -> {
                            if (failure == null) {
                                copy.complete(value);
                            } else {
                                copy.completeExceptionally(new CompletionException(failure));
                            }
                        },
                        callbacks);
        return copy;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        CallbackFuture<U> dependent = new CallbackFuture<>(callbacks, source);
        dependent.mayEndOtherwise = true; // as with applyToEither or an asynchronous stage
        return dependent;
    }

    @Override
    public CompletableFuture<T> orTimeout(long timeout, TimeUnit unit) {
        mayEndOtherwise = true;
        return super.orTimeout(timeout, unit);
    }

    @Override
    public CompletableFuture<T> completeOnTimeout(T value, long timeout, TimeUnit unit) {
        mayEndOtherwise = true;
        return super.completeOnTimeout(value, timeout, unit);
    }

    @Override
    public T join() {
        beforeWait(mayEndOtherwise);
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        beforeWait(mayEndOtherwise);
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit)
            throws InterruptedException, ExecutionException, TimeoutException {
        beforeWait(true);
        return super.get(timeout, unit);
    }

    private void beforeWait(boolean mayEnd) {
        if (!isDone() && !callbacks.prepareToWait(source) && !mayEnd) {
            throw new IllegalStateException(
                    "waiting for this future would deadlock, because it cannot complete until the"
                            + " current callback returns; the call may still take effect. Use"
                            + " thenCompose or thenRun instead");
        }
    }
}
