package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.spi.Clock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * The holder's view of a lease. Public methods are thread-safe; the rest is confined to the loop.
 */
public final class KeptLease {
    private final long id;
    private final Duration ttl;
    private final Clock clock;
    private final CompletableFuture<Void> lost = new CompletableFuture<>();
    private long deadlineNanos;
    private boolean valid = true;

    long renewAtNanos;
    Runnable onLoss = () -> {};

    KeptLease(long id, Duration ttl, Clock clock, long sentNanos) {
        this.id = id;
        this.ttl = ttl;
        this.clock = clock;
        extend(sentNanos);
    }

    public long id() {
        return id;
    }

    public Duration ttl() {
        return ttl;
    }

    public CompletableFuture<Void> lost() {
        return lost;
    }

    /** Reads the clock, because after a pause the caller may run before any timer does. */
    public synchronized boolean isValid() {
        valid = valid && clock.nanoTime() - deadlineNanos < 0;
        return valid;
    }

    synchronized void invalidate() {
        valid = false;
    }

    synchronized long deadlineNanos() {
        return deadlineNanos;
    }

    /** Counts from the time of sending, since the leader cannot have started to count earlier. */
    synchronized void acknowledged(long sentNanos) {
        if (isValid() && sentNanos + validityNanos() - deadlineNanos > 0) {
            extend(sentNanos);
        }
    }

    private void extend(long sentNanos) {
        deadlineNanos = sentNanos + validityNanos();
        renewAtNanos = sentNanos + ttl.toNanos() / 5;
    }

    /** The last tenth of the TTL is the margin for clock drift and for the notification. */
    private long validityNanos() {
        return ttl.toNanos() / 10 * 9;
    }
}
