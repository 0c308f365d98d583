package dev.lockstep.raft.core;

/**
 * A follower's side of a lease: its promise not to vote for a while, even for itself, except in a campaign that the leader requested. The promise outlasts changes of role and term. A restart forgets it, so the longest duration is persisted before it is promised and waited out at every start, whatever the options are then.
 */
final class Promises {
    private final RaftCore core;

    /**
     * The longest promise duration that is on disk.
     */
    private long durableNanos;

    private long untilNanos;

    Promises(RaftCore core, long longestNanos, long nowNanos) {
        this.core = core;
        durableNanos = longestNanos;
        untilNanos = nowNanos + longestNanos;
    }

    /**
     * Makes a promise for a heartbeat response and returns its duration, or 0 for none.
     */
    long give() {
        if (!core.options.leaseReads()) {
            return 0;
        }
        long promise = core.options.electionTimeout().toNanos();
        if (core.hardState().longestPromiseNanos() < promise) {
            core.setHardState(core.hardState().withPromise(promise));
        }
        if (durableNanos < promise) {
            return 0;
        }
        untilNanos = Math.max(untilNanos, core.now() + promise);
        return promise;
    }

    void durable(long longestNanos) {
        durableNanos = Math.max(durableNanos, longestNanos);
    }

    /**
     * Returns whether voting now, even for this replica, would break a promise.
     */
    boolean hold() {
        return untilNanos - core.now() > 0;
    }

    long untilNanos() {
        return untilNanos;
    }
}
