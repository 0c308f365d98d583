package dev.lockstep.raft.runtime.apply;

import java.time.Duration;

/**
 * Keeps the time spent on state hashes to a share of all time. Each hash incurs a debt that passing
 * time repays. Thread-safe.
 *
 * <p>The shares are derived from a limit of 5% of a host's time: leaders request 2% for all groups,
 * and a replica spends at most 4%.
 *
 * <p>{@code StateHasherSimulationTest} tests this mechanism.
 */
public final class HashBudget {
    /** The debt that delays nothing, so that a slow first run or a GC pause is not amplified. */
    private static final long CREDIT_NANOS = Duration.ofSeconds(10).toNanos();

    private final int divisor;
    private long repaidNanos = Long.MIN_VALUE;

    private HashBudget(int divisor) {
        this.divisor = divisor;
    }

    /** Returns the budget by which a host's leaders request comparisons: 2% for all groups. */
    public static HashBudget ofHost() {
        return new HashBudget(50);
    }

    /** Returns the limit of a replica, which may be slower than its leader or replaying: 4%. */
    static HashBudget ofReplica() {
        return new HashBudget(25);
    }

    /** Returns the earliest time for another hash. */
    synchronized long nextNanos(long nowNanos) {
        return repaidNanos > nowNanos + CREDIT_NANOS ? repaidNanos - CREDIT_NANOS : nowNanos;
    }

    /**
     * Charges a hash, or refunds part of an estimate.
     *
     * @return the earliest time for this hash
     */
    synchronized long charge(long nowNanos, long costNanos) {
        long startNanos = nextNanos(nowNanos);
        repaidNanos = Math.max(repaidNanos, nowNanos) + divisor * costNanos;
        return startNanos;
    }
}
