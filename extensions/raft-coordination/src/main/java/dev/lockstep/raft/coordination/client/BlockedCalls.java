package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.model.NotDone;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** The threads that wait for a lock, permits, a latch or tokens, perhaps for ever. Thread-safe. */
@SuppressWarnings("CollectionUndefinedEquality") // a call is identified by its future
public final class BlockedCalls {
    private final Connection connection;
    private final Map<CompletableFuture<?>, Long> startNanos = new ConcurrentHashMap<>();

    BlockedCalls(Connection connection) {
        this.connection = connection;
    }

    /** Waits like {@link Connection#await}, unless the wait is aborted. */
    public <T> T await(CompletableFuture<T> result) {
        register(result);
        try {
            return connection.await(result);
        } finally {
            startNanos.remove(result);
        }
    }

    /** Waits like {@link Connection#awaitInterruptibly}, unless the wait is aborted. */
    public <T> T awaitInterruptibly(CompletableFuture<T> result) throws InterruptedException {
        register(result);
        try {
            return connection.awaitInterruptibly(result);
        } finally {
            startNanos.remove(result);
        }
    }

    private void register(CompletableFuture<?> result) {
        if (!result.isDone()) {
            startNanos.put(result, connection.clock().nanoTime());
        }
    }

    /** Fails the waits that have lasted at least the given time, and returns their number. */
    public int abort(long minAgeNanos) {
        long nowNanos = connection.clock().nanoTime();
        int aborted = 0;
        for (Map.Entry<CompletableFuture<?>, Long> call : startNanos.entrySet()) {
            if (nowNanos - call.getValue() >= minAgeNanos
                    && call.getKey().completeExceptionally(abortedError())) {
                aborted++;
            }
        }
        return aborted;
    }

    private static NotDone abortedError() {
        return new NotDone(
                NotDone.Reason.CLOSED,
                "the wait was aborted because the application is stopping; nothing was acquired");
    }
}
