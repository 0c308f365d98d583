package dev.lockstep.raft.coordination.client.lease;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.client.LeaseChannel;
import dev.lockstep.raft.coordination.client.LeaseOrigins;
import dev.lockstep.raft.coordination.state.lease.PermitTable;
import dev.lockstep.raft.spi.Clock;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/** The holder's view of a lease. Its methods are thread-safe and lock-free. */
public final class KeptLease {
    /** Four steps per renewal, so that a quarter of the clients renew together. */
    private static final int STEPS_PER_TTL = 20;

    /** The wall clock has whole milliseconds, and both a renewal's step and the next use it. */
    private static final long WALL_CLOCK_ERROR_NANOS = 2_000_000;

    private final long id;
    private final Duration ttl;
    private final Clock clock;
    private final CompletableFuture<Void> lost = new CompletableFuture<>();
    private final AtomicReference<Validity> validity;
    private final AtomicBoolean ended = new AtomicBoolean();

    /** Once a thread has found the lease invalid, no acknowledgement extends it. */
    private record Validity(long deadlineNanos, boolean valid) {}

    final LeaseChannel channel;

    /** Counts the acquisitions that were taken from their holders while the lease went on. */
    final AtomicLong revocations = new AtomicLong();

    /** Confined to the lease loop. */
    long renewAtNanos;

    /** Confined to the loop. */
    Runnable onLoss = () -> {};

    KeptLease(long id, LeaseChannel channel, Duration ttl, Clock clock, long sentNanos) {
        this.channel = channel;
        this.id = id;
        this.ttl = ttl;
        this.clock = clock;
        validity = new AtomicReference<>(new Validity(sentNanos + validityNanos(), true));
        renewAfter(sentNanos);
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

    private Validity current() {
        return Objects.requireNonNull(validity.get());
    }

    /** Reads the clock, because after a pause the caller may run before any timer does. */
    public boolean isValid() {
        for (Validity seen = current(); seen.valid(); seen = current()) {
            if (clock.nanoTime() - seen.deadlineNanos() < 0 && !channel.hasEnded()) {
                return current().valid();
            }
            validity.compareAndSet(seen, new Validity(seen.deadlineNanos(), false));
        }
        return false;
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
        LeaseChannel origin = channel.seenFrom(connection.group());
        connection.dispatch(() -> connection.origins().recordIfUnknown(id, origin));
    }

    /** Invalidates the lease, and returns whether this is the first such call. */
    boolean end() {
        validity.set(new Validity(deadlineNanos(), false));
        return !ended.getAndSet(true);
    }

    long deadlineNanos() {
        return current().deadlineNanos();
    }

    /** Counts from the time of sending, since the leader cannot have started to count earlier. */
    void acknowledged(long sentNanos) {
        Validity seen = current();
        Validity extended = new Validity(sentNanos + validityNanos(), true);
        if (isValid()
                && extended.deadlineNanos() - seen.deadlineNanos() > 0
                && validity.compareAndSet(seen, extended)) {
            renewAfter(sentNanos);
        }
    }

    /**
     * Moves the renewal back to a step of the wall clock, so that the hosts sync once for the
     * renewals of many clients. A wrong wall clock only loses that saving.
     */
    private void renewAfter(long sentNanos) {
        long latestNanos = sentNanos + ttl.toNanos() / 5;
        long stepNanos = Math.max(1, ttl.toNanos() / STEPS_PER_TTL);
        long wallNanos = clock.wallMillis() * 1_000_000 + (latestNanos - clock.nanoTime());
        long afterStepNanos = Math.floorMod(wallNanos, stepNanos);
        boolean isAboutOnTheNextStep = stepNanos - afterStepNanos <= WALL_CLOCK_ERROR_NANOS;
        renewAtNanos = isAboutOnTheNextStep ? latestNanos : latestNanos - afterStepNanos;
    }

    private long validityNanos() {
        return ttl.toNanos() / 10 * 9;
    }

    /** The last tenth of the TTL is the margin for clock drift and for the notification. */
    long marginNanos() {
        return ttl.toNanos() - validityNanos();
    }
}
