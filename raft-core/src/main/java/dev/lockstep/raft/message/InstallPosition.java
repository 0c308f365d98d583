package dev.lockstep.raft.message;

import dev.lockstep.raft.model.SnapshotMeta;

/**
 * Tells a witness to continue its log after the leader's snapshot, because the entries that it
 * needs were compacted. A witness needs only the snapshot's metadata. The leader repeats this
 * message until the witness has persisted it and replied with {@link AppendAccepted}.
 *
 * @param term the leader's term
 * @param meta the metadata of the leader's latest snapshot, which covers only committed entries
 */
public record InstallPosition(long term, SnapshotMeta meta) implements Message {
    public InstallPosition {
        Terms.check(term);
    }
}
