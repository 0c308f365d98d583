package dev.lockstep.raft.runtime.comparison;

import dev.lockstep.raft.runtime.options.OptionsSource;
import dev.lockstep.raft.spi.EventLoop;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/** Decides when a replica asks for its standing, and when it has waited too long. */
final class PollSchedule {

    /** After this many election timeouts without any response, the transport drops the request. */
    private static final int SILENT_TIMEOUTS = 3;

    /**
     * Bounds the wait, beyond this replica's own hash, for a voter that responds but never reports.
     */
    private static final int PENDING_TIMEOUTS = 60;

    /** A comparison takes no longer because heartbeats are rare. */
    private static final long MAX_FIRST_PAUSE_NANOS = 25_000_000;

    private final OptionsSource source;
    private final long seed;
    private final LongSupplier clock;
    private final LongFunction<EventLoop.Cancellation> timer;
    private EventLoop.Cancellation next = () -> {};
    private long pauseNanos;

    /** A sum of the intervals between polls, so that a pause of this process does not count. */
    private long pendingNanos;

    private boolean hasHeardLeader;

    // When to ask for another comparison, and how often that has been done.
    private long retryNanos;
    private int retries;

    /** Creates a schedule whose timer runs a poll after a delay. */
    PollSchedule(
            OptionsSource source,
            long seed,
            LongSupplier clock,
            LongFunction<EventLoop.Cancellation> timer) {
        this.source = source;
        this.seed = seed;
        this.clock = clock;
        this.timer = timer;
    }

    /**
     * Doubles the pause. After a final answer it has no limit, so that an idle group stays idle.
     */
    void scheduleNext(boolean isWaiting) {
        next.cancel();
        long doubled = Math.max(2 * pauseNanos, shortestPauseNanos());
        pauseNanos = isWaiting ? Math.min(timeoutNanos(), doubled) : doubled;
        next = timer.apply(pauseNanos);
    }

    void resetPause() {
        pauseNanos = 0;
    }

    void cancel() {
        next.cancel();
    }

    /** Adds the last pause to the wait, which starts anew after an own hash or an election. */
    void countPause(boolean hasLeader, boolean isHashing) {
        pendingNanos = isHashing || !hasLeader ? 0 : pendingNanos + pauseNanos;
        if (isHashing) {
            retryNanos = Math.max(retryNanos, clock.getAsLong() + timeoutNanos());
        }
    }

    void heardLeader() {
        hasHeardLeader = true;
    }

    boolean isLeaderSilent() {
        return !hasHeardLeader && pendingNanos > SILENT_TIMEOUTS * timeoutNanos();
    }

    void restartWait() {
        pendingNanos = 0;
    }

    boolean isOverdue() {
        return pendingNanos > PENDING_TIMEOUTS * timeoutNanos();
    }

    /** Returns whether to ask for another comparison now, because a replica has missed one. */
    boolean takeRetry() {
        boolean isDue = clock.getAsLong() >= retryNanos;
        if (isDue) {
            retries++;
            postponeRetry();
        }
        return isDue;
    }

    /**
     * Picks a random time: the hashes of many groups displace each other if they start together.
     */
    void postponeRetry() {
        long now = clock.getAsLong();
        long nanos = timeoutNanos() << Math.min(retries, 4);
        retryNanos = now + nanos + new SplittableRandom(seed ^ now).nextLong(nanos);
    }

    long shortestPauseNanos() {
        return Math.min(source.options().heartbeatInterval().toNanos() / 4, MAX_FIRST_PAUSE_NANOS);
    }

    private long timeoutNanos() {
        return source.options().electionTimeout().toNanos();
    }
}
