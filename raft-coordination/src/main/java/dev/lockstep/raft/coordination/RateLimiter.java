package dev.lockstep.raft.coordination;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.state.BucketTable;
import dev.lockstep.raft.coordination.state.RateLimit;
import dev.lockstep.raft.coordination.state.Wire;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.EventLoop;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A token bucket shared by all clients. It starts full and refills continuously in log time.
 * Thread-safe.
 *
 * <p>Each attempt is one write, which fails with {@link NotDone} or {@link OutcomeUnknown}. Waiting
 * callers are not queued. The number of tokens must be from 1 to the capacity.
 */
public final class RateLimiter {
    private final Connection connection;
    private final RateLimit limit;

    RateLimiter(Connection connection, String name, int capacity, int refill, Duration period) {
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
     * Waits for tokens, and returns false as soon as they cannot refill within the timeout. The
     * timeout does not cut short an attempt in flight. An interrupt does, and that attempt may
     * still consume its tokens if it has been sent.
     */
    public boolean tryAcquire(int tokens, Duration timeout) throws InterruptedException {
        long startNanos = connection.clock().nanoTime();
        while (!Thread.interrupted()) {
            Decision decision = attemptInterruptibly(tokens);
            if (decision.granted()) {
                return true;
            }
            long elapsedNanos = connection.clock().nanoTime() - startNanos;
            if (decision.retryAfter().plusNanos(elapsedNanos).compareTo(timeout) > 0) {
                return false;
            }
            sleep(decision.retryAfter());
        }
        throw new InterruptedException();
    }

    /** Waits for tokens like {@link #tryAcquire(int, Duration)}, without a timeout. */
    public void acquire(int tokens) throws InterruptedException {
        tryAcquire(tokens, Duration.ofSeconds(Long.MAX_VALUE));
    }

    /** Takes tokens like {@link #tryAcquire(int)}, and also reports the bucket's state. */
    public Decision attempt(int tokens) {
        return connection.await(submit(tokens));
    }

    /** Takes tokens like {@link #attempt} without blocking. */
    public CompletableFuture<Decision> attemptAsync(int tokens) {
        return connection.submitAsync(BucketTable.request(limit, tokens), RateLimiter::decode);
    }

    private CompletableFuture<Decision> submit(int tokens) {
        return connection.submit(BucketTable.request(limit, tokens), RateLimiter::decode);
    }

    private Decision attemptInterruptibly(int tokens) throws InterruptedException {
        CompletableFuture<Decision> decision = submit(tokens);
        try {
            return connection.awaitInterruptibly(decision);
        } catch (InterruptedException e) {
            decision.cancel(false); // so that it is not sent later
            throw e;
        }
    }

    private static Decision decode(Payload response) {
        return Wire.decode(
                response,
                in -> new Decision(in.readInt(), Duration.ofMillis(in.readLong()), in.readLong()));
    }

    /** Returns early if the client closes, so that the next attempt fails. */
    private void sleep(Duration time) throws InterruptedException {
        long nanos = Math.min(TimeUnit.NANOSECONDS.convert(time), TimeUnit.DAYS.toNanos(1));
        CompletableFuture<Boolean> woken = new CompletableFuture<>();
        Runnable deregister = connection.onClose(() -> woken.complete(true));
        EventLoop.Cancellation timer = connection.after(nanos, () -> woken.complete(true));
        try {
            connection.awaitInterruptibly(woken);
        } finally {
            deregister.run();
            connection.loop().execute(timer::cancel);
        }
    }
}
