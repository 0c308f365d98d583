package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.StorageInspection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Re-enables bootstrapping on a host. A host stops bootstrapping groups once corruption makes it
 * impossible to tell which groups its log contained.
 */
final class AllowFoundingCommand {
    private final Path path;
    private final Terminal terminal;

    AllowFoundingCommand(Path path, Terminal terminal) {
        this.path = path;
        this.terminal = terminal;
    }

    void run(boolean yes) throws IOException {
        HostIdentity identity;
        Path volume;
        try (DataDirectory directory = DataDirectory.shared(path)) {
            identity = directory.identity();
            volume = directory.snapshotVolume();
            printConsequences(directory);
        }
        terminal.confirm(yes);
        FileStorage storage =
                FileStorage.in(path.toRealPath()).withSegmentBytes(NewDirectory.SEGMENT_BYTES);
        StorageInspection.allowFounding(
                volume == null ? storage : storage.withSnapshotDirectory(volume),
                identity.cluster(),
                identity.node());
        AuditRecord.now("allowed bootstrapping of new groups in " + path).appendTo(path);
        terminal.print("Done. Restart node %s from the same directory.", identity.node());
    }

    private void printConsequences(DataDirectory directory) throws IOException {
        List<GroupId> known = new ArrayList<>();
        List<GroupId> silent = new ArrayList<>();
        try (LogStore store = directory.open()) {
            if (!StorageInspection.mayLackGroups(store)) {
                throw new RefusedException(
                        "there is nothing to allow: either the list of groups in "
                                + path
                                + " is intact, or the host has not been started since the "
                                + "corruption. Nothing was changed.");
            }
            for (GroupId group : directory.summary().groups()) {
                RecoveredReplica replica = store.replica(group);
                boolean isSilent = replica.founding() == null && replica.hardState().term() == 0;
                (isSilent ? silent : known).add(group);
            }
        }
        terminal.print(
                "%s was damaged, and the list of groups that it contained is lost. "
                        + "Groups that have state again: %s. Groups that have no state: %s. Of "
                        + "the latter, those first opened after the damage will be treated as "
                        + "new, as will any group opened later.",
                path, known, silent);
        terminal.print(
                "If such a group did exist here and all its other members have also "
                        + "lost it, it will be bootstrapped again as an empty group, and its "
                        + "data will be lost silently. Continue only if every group that "
                        + "existed here has been reopened and has state again. A state machine "
                        + "with its own durable store must be bootstrapped with an empty store:"
                        + " move any existing contents away first.");
    }
}
