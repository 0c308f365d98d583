package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.runtime.backup.BackupHeader;
import dev.lockstep.raft.runtime.backup.RecoveredHistory;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.StorageInspection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Copies a directory and restores some groups into it from their backups. As with {@link
 * RecoverGroupCommand}, each gets a history that succeeds the lost one, with this host as its only
 * voter. Positions rise as in {@link RestoreCommand}.
 */
final class RestoreGroupCommand {
    private final DataDirectory directory;
    private final Terminal terminal;
    private final Path into;

    /** A backup, and the latest known history of its group. */
    private record GroupPlan(RaisedBackup backup, UUID predecessor) {}

    RestoreGroupCommand(DataDirectory directory, Terminal terminal, Path into) {
        this.directory = directory;
        this.terminal = terminal;
        this.into = into;
    }

    /**
     * @param source the cluster that the backups must be of, or null for this host's
     * @param replace whether to give up a local replica that is not older than its backup
     */
    void run(List<RaisedBackup> backups, @Nullable ClusterId source, boolean replace, boolean yes)
            throws IOException {
        NewDirectory.check(into);
        HostIdentity identity = directory.identity();
        Fault fault = StorageInspection.directoryFault(directory.view());
        if (fault != null) {
            throw new RefusedException(
                    directory.path()
                            + " is halted by "
                            + fault
                            + " The tool changed nothing. Restore on another host.");
        }
        List<GroupId> chosen = backups.stream().map(each -> each.header().group()).toList();
        try (LogStore store = directory.open()) {
            OtherGroups unchanged = new OtherGroups(directory, store, chosen);
            List<GroupPlan> plans = new ArrayList<>();
            for (RaisedBackup backup : backups) {
                checkCluster(backup, source == null ? identity.cluster() : source);
                plans.add(plan(store, backup, replace));
            }
            terminal.print(
                    "This will create %s for node %s of cluster %s, as the only voter of %s. EVERY"
                            + " WRITE TO THESE GROUPS AFTER THE BACKUP IS LOST. Groups copied unchanged:"
                            + " %s. %s will be retired: its files are kept, but no host can start from"
                            + " it. Restore on this host only. If a full replica survives, cancel and"
                            + " use 'recover-group' on that one.",
                    into,
                    identity.node(),
                    identity.cluster(),
                    chosen,
                    unchanged.names(),
                    directory.path());
            RecoverGroupCommand.printSnapshotAdvice(directory, terminal, into);
            terminal.confirm(yes);
            make(unchanged, plans);
        }
        RecoverGroupCommand.printNextSteps(directory, identity.node(), terminal, into, chosen);
        terminal.print(
                "If this host has a state machine's store of %s, move it aside before the start.",
                chosen);
    }

    private static void checkCluster(RaisedBackup backup, ClusterId expected)
            throws RefusedException {
        ClusterId actual = backup.header().cluster();
        if (!actual.equals(expected)) {
            throw new RefusedException(
                    ("%s is a backup of cluster %s, not of %s. Nothing was"
                                    + " changed. If it is the right one, pass --from-cluster %2$s.")
                            .formatted(backup.backup().file(), actual, expected));
        }
    }

    private GroupPlan plan(LogStore store, RaisedBackup backup, boolean replace)
            throws IOException {
        BackupHeader header = backup.header();
        terminal.print("%s", backup.describe());
        backup.printPositions(terminal);
        RecoveredReplica local = localReplica(store, header.group());
        if (local == null) {
            return new GroupPlan(backup, header.founding());
        }
        Groups.checkNotWitness(header.group(), local);
        if (!replace && local.lastIndex() >= header.last().index()) {
            throw new RefusedException(
                    ("%s holds group '%s' up to index %d, and the backup ends at index %d. Nothing was"
                                    + " changed. If the group has lost its quorum, 'recover-group' keeps the later"
                                    + " writes. To give them up, pass --replace.")
                            .formatted(
                                    local.id(),
                                    header.group(),
                                    local.lastIndex(),
                                    header.last().index()));
        }
        Founding founding = local.founding();
        return founding != null && !RecoveredHistory.succeeds(header.founding(), founding.uuid())
                ? new GroupPlan(backup, founding.uuid())
                : new GroupPlan(backup, header.founding());
    }

    /** Returns null if the host has no replica of the group, or one that is too damaged to open. */
    private @Nullable RecoveredReplica localReplica(LogStore store, GroupId group)
            throws IOException {
        try {
            return directory.summary().groups().contains(group) ? store.replica(group) : null;
        } catch (StorageException e) {
            terminal.print("  This host's replica is damaged: %s", e.getMessage());
            return null;
        }
    }

    private void make(OtherGroups unchanged, List<GroupPlan> plans) throws IOException {
        List<String> auditTexts = new ArrayList<>();
        try (NewDirectory made = unchanged.newDirectory(into)) {
            unchanged.copyTo(made);
            CutCommand.copyFaults(directory, into, terminal);
            for (GroupPlan plan : plans) {
                GroupId group = plan.backup().header().group();
                String auditText = "restored " + plan.backup().describe();
                ReplicaCopier copier =
                        new ReplicaCopier(made.store(), group)
                                .withUuid(RecoveredHistory.restoredUuid(plan.predecessor()))
                                .withoutFormerMembers();
                plan.backup().copy(copier, auditText);
                // A recorded fault is about the replica that was left behind.
                StorageInspection.clearFaults(
                        StorageInspection.writableDisk(NewDirectory.unfinished(into)), group);
                auditTexts.add(auditText);
            }
            made.finish(
                    directory.path(),
                    AuditRecord.now(
                            "copied %s into %s, and %s"
                                    .formatted(
                                            directory.path(),
                                            into,
                                            String.join("; ", auditTexts))));
        }
    }
}
