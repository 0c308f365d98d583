package dev.lockstep.raft.core.read;

import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.TermState;

/**
 * A follower's side of a lease: its promise not to vote for a while, even for itself, except in a
 * campaign that the leader requested. The promise outlasts changes of role and term. A restart
 * forgets it, so the longest duration is persisted before it is promised and waited out at every
 * start, whatever the options are then.
 */
public final class LeasePromise {
    private final Environment env;
    private final TermState terms;

    /** The longest promise duration that is on disk. */
    private long durableNanos;

    private long untilNanos;

    public LeasePromise(Environment env, TermState terms, long longestNanos, long nowNanos) {
        this.env = env;
        this.terms = terms;
        durableNanos = longestNanos;
        untilNanos = nowNanos + longestNanos;
    }

    /** Makes a promise for a heartbeat response and returns its duration, or 0 for none. */
    public long give() {
        if (!env.options().leaseReads()) {
            return 0;
        }
        long promise = env.electionTimeoutNanos();
        if (terms.hardState().longestPromiseNanos() < promise) {
            terms.setLongestPromise(promise);
        }
        if (durableNanos < promise) {
            return 0;
        }
        untilNanos = Math.max(untilNanos, env.now() + promise);
        return promise;
    }

    public void durable(long longestNanos) {
        durableNanos = Math.max(durableNanos, longestNanos);
    }

    /** Returns whether voting now, even for this replica, would break a promise. */
    public boolean isActive() {
        return untilNanos - env.now() > 0;
    }

    public long untilNanos() {
        return untilNanos;
    }
}
