package dev.lockstep.raft.node;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.backup.BackupHeader;

/**
 * Describes a backup of one group.
 *
 * @param cluster the cluster that it was taken from
 * @param node the host that took it
 * @param group the group that it holds
 * @param position the last log entry that it includes
 * @param createdMillis that host's wall clock time, in milliseconds since the epoch
 * @param bytes the uncompressed size
 */
public record BackupInfo(
        ClusterId cluster,
        NodeId node,
        GroupId group,
        LogPosition position,
        long createdMillis,
        long bytes) {
    static BackupInfo of(BackupHeader header, long bytes) {
        return new BackupInfo(
                header.cluster(),
                header.node(),
                header.group(),
                header.last(),
                header.createdMillis(),
                bytes);
    }
}
