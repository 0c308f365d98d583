package dev.lockstep.raft.core.event;

/**
 * A period in which no other leader can be elected (§6.4.1). It relies on a quorum's promises and
 * on clock drift within the configured bound.
 *
 * @param untilNanos the expiry on the leader's monotonic clock
 * @param offsetNanos the wall clock minus the monotonic clock; if this changes, a clock has jumped
 *     or paused and the lease is void
 */
public record Lease(long untilNanos, long offsetNanos) {
    /** The tolerance for reading two clocks in succession, one with millisecond resolution. */
    public static final long CLOCK_SLACK_NANOS = 20_000_000;

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** Returns whether the lease is valid at these readings of the leader's clocks. */
    public boolean holds(long nowNanos, long wallMillis) {
        return untilNanos - nowNanos > 0
                && Math.abs(offset(nowNanos, wallMillis) - offsetNanos) <= CLOCK_SLACK_NANOS;
    }

    public static long offset(long nowNanos, long wallMillis) {
        return wallMillis * NANOS_PER_MILLI - nowNanos;
    }
}
