package dev.lockstep.raft.runtime.admin;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.RaftException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * The future of an administrative request. The first outcome wins.
 *
 * @param executor completes the future, and so runs its dependent stages
 */
public record Waiter<T>(CompletableFuture<T> future, Executor executor) {
    /** The most administrative requests that may be pending in one group. */
    public static final int MAX_WAITERS = 10_000;

    public Waiter(Executor executor) {
        this(new ManagedFuture<>(), executor);
    }

    /** Removes completed and cancelled waiters whenever the list's size is a power of two. */
    public static <W> void sweep(List<W> waiting, Function<W, Waiter<?>> waiter) {
        if (Integer.bitCount(waiting.size()) == 1) {
            waiting.removeIf(each -> waiter.apply(each).future.isDone());
        }
    }

    public void succeed(T value) {
        executor.execute(() -> future.complete(value));
    }

    public void fail(RaftException cause) {
        executor.execute(() -> future.completeExceptionally(cause));
    }
}
