package dev.lockstep.raft.coordination.client.bucket;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.state.data.RateLimit;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Keeps one queue for each bucket on which callers of this client wait. Thread-safe. */
public final class TokenWaiters {
    private final Connection connection;

    /** Confined to the loop. */
    private final Map<RateLimit, TokenQueue> queues = new HashMap<>();

    public TokenWaiters(Connection connection) {
        this.connection = connection;
    }

    /** Returns a future of whether the tokens were taken in time. Cancelling it ends the wait. */
    public CompletableFuture<Boolean> acquire(RateLimit limit, int tokens, Duration timeout) {
        TokenQueue.Waiter waiter =
                new TokenQueue.Waiter(
                        limit.checkTokens(tokens),
                        connection.clock().nanoTime(),
                        TimeUnit.NANOSECONDS.convert(timeout));
        Runnable deregister = connection.onClose(waiter::clientClosed);
        Connection.always(waiter.result, deregister);
        connection.dispatch(
                () -> {
                    if (!waiter.result.isDone()) {
                        queues.computeIfAbsent(limit, this::newQueue).add(waiter);
                    }
                });
        return waiter.result;
    }

    private TokenQueue newQueue(RateLimit limit) {
        return new TokenQueue(connection, limit, queue -> queues.remove(limit, queue));
    }
}
