package dev.lockstep.raft.runtime.apply;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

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

    /** Returns the account of a hasher. It may be slower than its leader's, or replaying: 4%. */
    Account ofHasher() {
        return new Account(new HashBudget(25));
    }

    /** Returns the account of a hash that stalls commands, which must not move their p99: 0.4%. */
    Account ofPlainHash() {
        return new Account(new HashBudget(250));
    }

    /** The hashes of one replica, which count against its own limit and against this budget. */
    public final class Account {
        private final HashBudget own;

        /** What the host's budget has been charged for hashes that have not run yet. */
        private final AtomicLong reservedNanos = new AtomicLong();

        private volatile long lastCostNanos;

        private Account(HashBudget own) {
            this.own = own;
        }

        /**
         * Reserves the host's budget for another hash, and returns when a leader may request it.
         * Groups thus take turns in the order of their requests. A leader uses half its own limit.
         */
        public long reserve(long nowNanos) {
            long estimateNanos = lastCostNanos;
            return Math.max(
                    charge(nowNanos, estimateNanos - reservedNanos.getAndSet(estimateNanos)),
                    nowNanos + 2 * delayNanos(nowNanos));
        }

        /** Returns how long the replica's own limit delays another hash. */
        long delayNanos(long nowNanos) {
            return own.nextNanos(nowNanos) - nowNanos;
        }

        /** Returns whether a hash that starts now should end in time, even if it is slower. */
        boolean endsBy(long deadlineNanos, long nowNanos) {
            return 2 * lastCostNanos <= deadlineNanos - nowNanos;
        }

        void hashed(long nowNanos, long costNanos) {
            lastCostNanos = costNanos;
            long unusedOwn = own.charge(nowNanos, costNanos);
            long unusedHost = charge(nowNanos, costNanos - reservedNanos.getAndSet(0));
        }
    }

    /** Returns the earliest time for another hash. */
    private synchronized long nextNanos(long nowNanos) {
        return repaidNanos > nowNanos + CREDIT_NANOS ? repaidNanos - CREDIT_NANOS : nowNanos;
    }

    /**
     * Charges a hash, or refunds part of an estimate.
     *
     * @return the earliest time for this hash
     */
    private synchronized long charge(long nowNanos, long costNanos) {
        long startNanos = nextNanos(nowNanos);
        repaidNanos = Math.max(repaidNanos, nowNanos) + divisor * costNanos;
        return startNanos;
    }
}
