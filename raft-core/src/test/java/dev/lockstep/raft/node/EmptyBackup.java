package dev.lockstep.raft.node;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.backup.BackupHeader;
import dev.lockstep.raft.runtime.backup.BackupWriter;
import dev.lockstep.raft.runtime.backup.ReplicaData;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/** Creates valid backups without a running host. */
public final class EmptyBackup implements ReplicaData {
    private EmptyBackup() {}

    /** Returns a backup's bytes. Different values of {@code history} mean different bootstraps. */
    public static byte[] of(Path scratch, String cluster, String group, long history)
            throws IOException {
        NodeId node = NodeId.of("n1");
        Membership members = Membership.ofVoters(List.of(new ReplicaId(node, new UUID(0, 1))));
        Path file = scratch.resolve(UUID.randomUUID().toString());
        BackupWriter.write(
                file,
                new BackupHeader(
                        1000,
                        new ClusterId(cluster),
                        node,
                        GroupId.of(group),
                        new UUID(0, history),
                        1,
                        LogPosition.ZERO,
                        members,
                        0,
                        0),
                new EmptyBackup());
        return Files.readAllBytes(file);
    }

    @Override
    public SnapshotMeta snapshot() {
        return null;
    }

    @Override
    public InputStream openSnapshot() {
        return InputStream.nullInputStream();
    }

    @Override
    public void entries(EntryConsumer consumer) {}
}
