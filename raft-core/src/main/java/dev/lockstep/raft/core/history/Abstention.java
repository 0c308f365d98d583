package dev.lockstep.raft.core.history;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a replica whose log may have been reverted out of elections while it catches up. Its vote
 * could otherwise elect a replica that lacks the same committed entries.
 *
 * <p>It starts with the first message from a leader. Without a leader the replica votes, because
 * the operator has cleared the fault to regain a quorum with this copy.
 *
 * <p>It applies in each of the 15 boots after the fault was cleared, and ends when the follower has
 * reached the commit index that the first append carried. Meanwhile the follower votes only for
 * that leader, or for a candidate whose log reaches that index and ends in the append's term or a
 * later one.
 */
public final class Abstention {
    /** The index to reach while only a heartbeat has arrived. */
    public static final long UNKNOWN = Long.MAX_VALUE;

    private @Nullable ReplicaId leader;
    private long term;
    private long untilIndex;

    /** Records a leader and its commit index, which only an append tells. */
    public void heard(ReplicaId from, long leaderTerm, long commitIndex) {
        if (leader == null || untilIndex == UNKNOWN) {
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
