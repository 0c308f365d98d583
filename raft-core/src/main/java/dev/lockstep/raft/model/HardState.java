package dev.lockstep.raft.model;

import org.jspecify.annotations.Nullable;

/**
 * The election state that a replica persists across restarts (§3.4, figure 3.1). It is written as
 * one record, so a crash cannot separate the term from the vote.
 *
 * @param term the latest term seen; 0 before the first election
 * @param vote the candidate voted for in {@code term}, or {@code null}
 * @param longestPromiseNanos the longest time for which the replica has ever promised a leader not
 *     to vote. A restarted replica waits this long, because it does not know when it last promised
 */
public record HardState(long term, @Nullable ReplicaId vote, long longestPromiseNanos) {
    /** The state of a new replica. */
    public static final HardState INITIAL = new HardState(0, null);

    public HardState {
        if (term < 0 || (term == 0 && vote != null) || longestPromiseNanos < 0) {
            throw new IllegalArgumentException(
                    "invalid hard state: term "
                            + term
                            + ", vote "
                            + (vote == null ? "none" : vote)
                            + ", lease promise "
                            + longestPromiseNanos
                            + " ns");
        }
    }

    /** Creates a state without a lease promise. */
    public HardState(long term, @Nullable ReplicaId vote) {
        this(term, vote, 0);
    }

    /** Returns whether the vote of this term is unused or was cast for {@code candidate}. */
    public boolean mayVoteFor(ReplicaId candidate) {
        return vote == null || vote.equals(candidate);
    }

    /** Returns a copy with a vote for {@code candidate} in the current term. */
    public HardState withVote(ReplicaId candidate) {
        return new HardState(term, candidate, longestPromiseNanos);
    }

    /**
     * Returns a copy with a later term and no vote.
     *
     * @throws IllegalArgumentException if {@code newTerm} is not greater than the current term
     */
    public HardState withTerm(long newTerm) {
        if (newTerm <= term) {
            throw new IllegalArgumentException(
                    "new term (" + newTerm + ") must be greater than current term (" + term + ")");
        }
        return new HardState(newTerm, null, longestPromiseNanos);
    }

    /** Returns a copy whose longest promise is at least {@code nanos}. */
    public HardState withPromise(long nanos) {
        return new HardState(term, vote, Math.max(nanos, longestPromiseNanos));
    }
}
