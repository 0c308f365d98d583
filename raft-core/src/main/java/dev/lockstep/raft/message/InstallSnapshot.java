package dev.lockstep.raft.message;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.ReplicaId;

/**
 * Tells a follower to fetch a snapshot, because the entries that it needs were compacted. Unlike in
 * the dissertation (chapter 5), the follower pulls the data. The leader repeats this message, which
 * doubles as a heartbeat, until the follower has installed a snapshot and replied with {@link
 * AppendAccepted}.
 *
 * @param term the leader's term
 * @param position the position of the leader's latest snapshot, which covers only committed entries
 * @param base the index before the leader's first retained entry; an earlier snapshot is not
 *     sufficient
 * @param source the replica to fetch from, either the leader or a follower
 */
public record InstallSnapshot(long term, LogPosition position, long base, ReplicaId source)
        implements Message {
    public InstallSnapshot {
        Terms.check(term);
        if (position.index() < base || base < 1) {
            throw new IllegalArgumentException(
                    "log base ("
                            + base
                            + ") must be between 1 and the index of snapshot "
                            + position);
        }
    }
}
