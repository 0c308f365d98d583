package dev.lockstep.raft.core.state;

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
    private long untilIndex;

    /** Records an append and the commit index that it carries. */
    public void heard(ReplicaId from, long commitIndex) {
        if (leader == null) {
            untilIndex = commitIndex;
        }
        leader = from;
    }

    /** The last leader has every committed entry, so it may be elected again. */
    public boolean bars(ReplicaId candidate, long ownCommitIndex) {
        return ownCommitIndex < untilIndex && !candidate.equals(leader);
    }
}
