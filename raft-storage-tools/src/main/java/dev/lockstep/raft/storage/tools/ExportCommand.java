package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.runtime.backup.BackupHeader;
import dev.lockstep.raft.runtime.backup.BackupWriter;
import dev.lockstep.raft.runtime.backup.ReplicaData;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Writes a replica's snapshot and log to a backup file. */
final class ExportCommand {
    private final DataDirectory directory;
    private final Terminal terminal;

    ExportCommand(DataDirectory directory, Terminal terminal) {
        this.directory = directory;
        this.terminal = terminal;
    }

    void run(GroupId group, Path file) throws IOException {
        HostIdentity identity = directory.identity();
        Groups.check(directory, group);
        try (LogStore store = directory.open()) {
            Groups.checkTrusted(store, group);
            RecoveredReplica replica = Groups.unaffected(store, group);
            Groups.checkFull(group, replica);
            Founding founding = replica.founding();
            Configuration members = InspectCommand.membership(replica);
            if (founding == null || !founding.complete() || members == null) {
                throw new RefusedException(
                        "group '"
                                + group
                                + "' never finished bootstrapping on this replica, so there is "
                                + "no acknowledged data to export. Nothing was written.");
            }
            ReplicaData content = ReplicaData.of(store, group, replica, replica.lastIndex());
            List<SnapshotId> snapshots = store.snapshots().list(group);
            long snapshotBytes =
                    content.snapshot() == null ? 0 : snapshots.get(snapshots.size() - 1).bytes();
            BackupHeader header =
                    new BackupHeader(
                            System.currentTimeMillis(),
                            identity.cluster(),
                            identity.node(),
                            group,
                            founding.uuid(),
                            replica.hardState().term(),
                            last(replica, content),
                            members.membership(),
                            snapshotBytes,
                            replica.lastIndex() - content.base().index());
            BackupWriter.write(file, header, content);
            terminal.print(
                    "%s: group '%s' up to %s, %d bytes: a snapshot of %d bytes at %s "
                            + "and %d entries after it",
                    file,
                    group,
                    header.last(),
                    Files.size(file),
                    snapshotBytes,
                    content.base(),
                    header.entries());
            terminal.print(
                    "The backup contains only this replica's data. Entries committed "
                            + "without this replica are missing, and its last entries may never"
                            + " have been acknowledged.");
            if (snapshotBytes == 0) {
                terminal.print(
                        "The backup has no snapshot, which limits how far a restore "
                                + "can raise the index. If possible, take a snapshot "
                                + "with 'lockstep snapshot --node NODE --group GROUP' and export"
                                + " again.");
            }
        }
    }

    private static LogPosition last(RecoveredReplica replica, ReplicaData content) {
        return replica.lastIndex() <= content.base().index()
                ? content.base()
                : new LogPosition(
                        replica.terms().get(replica.terms().size() - 1).term(),
                        replica.lastIndex());
    }
}
