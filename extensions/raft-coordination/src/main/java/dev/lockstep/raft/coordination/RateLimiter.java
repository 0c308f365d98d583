package dev.lockstep.raft.coordination;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.client.bucket.TokenWaiters;
import dev.lockstep.raft.coordination.state.data.BucketFormat.Outcome;
import dev.lockstep.raft.coordination.state.data.BucketTable;
import dev.lockstep.raft.coordination.state.data.RateLimit;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A token bucket shared by all clients. It starts full and refills continuously in log time.
 * Thread-safe.
 *
 * <p>Each attempt is one write, which fails with {@link NotDone} or {@link OutcomeUnknown}. Waiting
 * callers are served in order, and cost about one write each. The number of tokens must be from 1
 * to the capacity.
 */
public final class RateLimiter {
    private final Connection connection;
    private final RateLimit limit;
    private final TokenWaiters waiters;

    RateLimiter(
            Connection connection,
            TokenWaiters waiters,
            String name,
            int capacity,
            int refill,
            Duration period) {
        this.waiters = waiters;
        this.connection = connection;
        this.limit = new RateLimit(name, capacity, refill, RateLimit.checkPeriod(period));
    }

    /**
     * The outcome of one attempt.
     *
     * @param remaining the whole tokens left in the bucket
     * @param retryAfter the time until the bucket has enough tokens if nobody takes any; zero if
     *     granted
     * @param logTimeMillis the log time of the attempt
     */
    public record Decision(int remaining, Duration retryAfter, long logTimeMillis) {
        /** Returns whether the tokens were taken. */
        public boolean granted() {
            return retryAfter.isZero();
        }
    }

    /** Takes one token if it is available now. */
    public boolean tryAcquire() {
        return tryAcquire(1);
    }

    /** Takes all of the tokens if they are available now, or else none. */
    public boolean tryAcquire(int tokens) {
        return attempt(tokens).granted();
    }

    /**
     * Waits for tokens behind earlier waiters. Returns false at the timeout, or at once if the
     * tokens could not refill by then even for the first in line. The timeout does not cut short a
     * write in flight. An interrupt does, and leaves the tokens to other waiters.
     */
    public boolean tryAcquire(int tokens, Duration timeout) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        CompletableFuture<Boolean> taken = waiters.acquire(limit, tokens, timeout);
        try {
            return connection.blockedCalls().awaitInterruptibly(taken);
        } catch (InterruptedException e) {
            if (taken.cancel(false) || taken.isCompletedExceptionally()) {
                throw e;
            }
            Thread.currentThread().interrupt(); // the outcome came first, and must not be lost
            return taken.join();
        }
    }

    /** Waits for tokens like {@link #tryAcquire(int, Duration)}, without a timeout. */
    public void acquire(int tokens) throws InterruptedException {
        tryAcquire(tokens, Duration.ofSeconds(Long.MAX_VALUE));
    }

    /** Takes tokens like {@link #tryAcquire(int)}, and also reports the bucket's state. */
    public Decision attempt(int tokens) {
        return connection.await(
                connection.submitTraced(BucketTable.request(limit, tokens), RateLimiter::decode));
    }

    /** Takes tokens like {@link #attempt} without blocking. */
    public CompletableFuture<Decision> attemptAsync(int tokens) {
        return connection.submitAsync(BucketTable.request(limit, tokens), RateLimiter::decode);
    }

    private static Decision decode(Payload response) {
        Outcome outcome = Outcome.decode(response);
        return new Decision(
                outcome.remaining(),
                Duration.ofMillis(outcome.waitMillis()),
                outcome.logTimeMillis());
    }
}
