package dev.lockstep.raft.core.state;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a replica whose log may have been reverted out of elections while it catches up. Its vote
 * could otherwise elect a replica that lacks the same committed entries.
 *
 * <p>It starts with the first append from a leader. Without a leader the replica votes, because the
 * operator has cleared the fault to regain a quorum with this copy.
 */
public final class Abstention {
    private @Nullable ReplicaId leader;
    private long term;
    private long untilIndex;

    /** Records an append and the commit index that it carries. */
    public void heard(ReplicaId from, long leaderTerm, long commitIndex) {
        if (leader == null) {
            term = leaderTerm;
            untilIndex = commitIndex;
        }
        leader = from;
    }

    /**
     * Returns whether a candidate may lack entries that this replica has lost. The last leader has
     * them, and so has a log that reaches the first append's commit index in its term or later.
     */
    public boolean bars(ReplicaId candidate, LogPosition last, long ownCommitIndex) {
        boolean hasThem =
                candidate.equals(leader) || (last.term() >= term && last.index() >= untilIndex);
        return ownCommitIndex < untilIndex && !hasThem;
    }
}
