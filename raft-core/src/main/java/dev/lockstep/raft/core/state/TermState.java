package dev.lockstep.raft.core.state;

import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.ReplicaId;

/** The current term, vote and longest lease promise, and whether they are durable. */
public final class TermState {
    private HardState hardState;
    private long durableTerm;
    private boolean dirty;

    public TermState(HardState recovered) {
        hardState = recovered;
        durableTerm = recovered.term();
    }

    public HardState hardState() {
        return hardState;
    }

    public long current() {
        return hardState.term();
    }

    /**
     * Starts a later term. Only a role transition calls this, because it also resets per-term
     * state.
     */
    public void advanceTo(long term) {
        assert term > current() : "term " + term + " is not after " + current();
        hardState = hardState.withTerm(term);
        dirty = true;
    }

    public void voteFor(ReplicaId candidate) {
        assert hardState.mayVoteFor(candidate) : "vote for " + candidate + " after " + hardState;
        hardState = hardState.withVote(candidate);
        dirty = true;
    }

    public void setLongestPromise(long nanos) {
        hardState = hardState.withPromise(nanos);
        dirty = true;
    }

    /** Returns whether the current term is on disk. The vote may not be. */
    public boolean isDurable() {
        return durableTerm == current();
    }

    public void persisted(long term) {
        assert term <= current() : "term " + term + " is durable in term " + current();
        durableTerm = Math.max(durableTerm, term);
    }

    /**
     * Makes the next drain persist the unchanged hard state, to retry a write or probe the disk.
     */
    public void markDirty() {
        dirty = true;
    }

    public boolean isDirty() {
        return dirty;
    }

    public void markSubmitted() {
        dirty = false;
    }
}
