package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Repeats a call with backoff until it succeeds, fails for good, or its result is completed
 * otherwise.
 */
public final class Retry<T> {
    public static final long MIN_DELAY_NANOS = 10_000_000;
    public static final long MAX_DELAY_NANOS = 250_000_000;

    private final Connection connection;
    private final Supplier<CompletableFuture<T>> call;
    private final Predicate<Throwable> again;
    private final CompletableFuture<T> result;
    private long delayNanos = MIN_DELAY_NANOS;

    private Retry(
            Connection connection,
            Supplier<CompletableFuture<T>> call,
            Predicate<Throwable> again) {
        this.connection = connection;
        this.call = call;
        this.again = again;
        result = connection.pending();
    }

    /** Starts the attempts. Must be called on the loop, where the result also completes. */
    public static <T> CompletableFuture<T> start(
            Connection connection,
            Supplier<CompletableFuture<T>> call,
            Predicate<Throwable> again) {
        Retry<T> retry = new Retry<>(connection, call, again);
        retry.attempt();
        return retry.result;
    }

    /** Starts like {@link #start}, but behind the asynchronous writes that were made earlier. */
    public static <T> CompletableFuture<T> startAfterWrites(
            Connection connection,
            Supplier<CompletableFuture<T>> call,
            Predicate<Throwable> again) {
        Retry<T> retry = new Retry<>(connection, call, again);
        connection.afterWrites(retry::attempt);
        return retry.result;
    }

    public static boolean isTransient(Throwable failure) {
        if (failure instanceof NotDone notDone) {
            return switch (notDone.reason()) {
                case CLOSED, HALTED, REFUSED, TOO_LARGE, WITNESS, QUERY_FAILED -> false;
                default -> true;
            };
        }
        return failure instanceof OutcomeUnknown;
    }

    private void attempt() {
        if (!result.isDone()) {
            connection.on(call.get(), result::complete, this::failed);
        }
    }

    private void failed(Throwable failure) {
        if (isTransient(failure) && again.test(failure)) {
            connection.after(delayNanos, this::attempt);
            delayNanos = Math.min(2 * delayNanos, MAX_DELAY_NANOS);
        } else {
            result.completeExceptionally(failure);
        }
    }
}
