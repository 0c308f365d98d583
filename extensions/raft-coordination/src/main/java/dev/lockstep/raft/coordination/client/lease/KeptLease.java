package dev.lockstep.raft.coordination.client.lease;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.client.LeaseChannel;
import dev.lockstep.raft.coordination.client.LeaseOrigins;
import dev.lockstep.raft.coordination.state.lease.PermitTable;
import dev.lockstep.raft.spi.Clock;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** The holder's view of a lease. Its methods are thread-safe. */
public final class KeptLease {
    private final long id;
    private final Duration ttl;
    private final Clock clock;
    private final CompletableFuture<Void> lost = new CompletableFuture<>();
    private long deadlineNanos;
    private boolean valid = true;
    private boolean ended;

    final LeaseChannel channel;

    /** Confined to the lease loop. */
    long renewAtNanos;

    /** Confined to the loop. */
    Runnable onLoss = () -> {};

    KeptLease(long id, LeaseChannel channel, Duration ttl, Clock clock, long sentNanos) {
        this.channel = channel;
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
        valid = valid && clock.nanoTime() - deadlineNanos < 0 && !channel.hasEnded();
        return valid;
    }

    /**
     * Throws if this lease's ID may name another lease in a connection's group. Blocks if the lease
     * is another client's and the connection has yet to learn its history.
     */
    public void checkUsableIn(Connection connection) {
        UUID history = channel.history();
        if (history != null && connection.group().history().isEmpty()) {
            connection.await(connection.read(PermitTable.grants(id)));
        }
        if (channel.hasEnded()
                || (history != null
                        && !history.equals(connection.group().history().orElse(history)))) {
            throw LeaseOrigins.refusal(id);
        }
        connection.origins().recordIfUnknown(id, channel.seenFrom(connection.group()));
    }

    /** Invalidates the lease, and returns whether this is the first such call. */
    synchronized boolean end() {
        boolean first = !ended;
        ended = true;
        valid = false;
        return first;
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
