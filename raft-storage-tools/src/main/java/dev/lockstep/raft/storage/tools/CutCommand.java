package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.runtime.backup.ReplicaData;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.PrivateFiles;
import dev.lockstep.raft.storage.StorageInspection;
import dev.lockstep.raft.storage.StoredDamage;
import dev.lockstep.raft.storage.tools.SalvagePlanner.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Copies a directory with truncated logs. A truncated replica has lost acknowledged entries and
 * possibly votes, so it must not act as the same voter. It gets a new incarnation and rejoins
 * through a membership change.
 */
final class CutCommand {
    private final DataDirectory directory;
    private final Terminal terminal;
    private final Path into;

    CutCommand(DataDirectory directory, Terminal terminal, Path into) {
        this.directory = directory;
        this.terminal = terminal;
        this.into = into;
    }

    /** Drops one group's entries after an index. Other groups are copied unchanged. */
    void afterIndex(GroupId group, long index, boolean yes) throws IOException {
        NewDirectory.check(into);
        Groups.check(directory, group);
        HostIdentity identity = directory.identity();
        try (LogStore store = directory.open()) {
            TreeMap<GroupId, Part> parts = new TreeMap<>();
            for (GroupId each : directory.summary().groups()) {
                if (each.equals(group)) {
                    parts.put(each, new Part(store, upTo(store, group, index), index, false));
                } else {
                    RecoveredReplica replica = Groups.unaffected(store, each);
                    parts.put(each, new Part(store, replica, replica.lastIndex(), true));
                }
            }
            RecoveredReplica cut = store.replica(group);
            terminal.print(
                    "This will create %s, in which %s no longer has entries %d to %d "
                            + "of group '%s'.",
                    into, cut.id(), index + 1, cut.lastIndex(), group);
            printConsequences();
            terminal.print("Groups copied unchanged: %s.", intactReplicas(parts).keySet());
            terminal.confirm(yes);
            make(
                    identity,
                    parts,
                    StorageInspection.formerGroups(store),
                    "cut group '" + group + "' after index " + index);
        }
    }

    /** Returns the replica to truncate. Corrupt entries are allowed only after the index. */
    private static RecoveredReplica upTo(LogStore store, GroupId group, long index)
            throws IOException {
        RecoveredReplica replica = store.replica(group);
        Fault loss = Groups.loss(replica);
        boolean dropped =
                !replica.damaged().isEmpty()
                        && !replica.lacksState()
                        && replica.damaged().get(0).index() > index;
        if (loss != null && !dropped) {
            throw Groups.affected(group, new StorageException(loss));
        }
        if (Groups.hasExternalState(replica)) {
            throw new RefusedException(
                    "cannot cut group '"
                            + group
                            + "': its state machine has its own durable store, which would "
                            + "still reflect the dropped entries. Nothing was changed. To reset"
                            + " only this group, start the host and run "
                            + "'lockstep reset NODE --group GROUP'.");
        }
        checkRange(group, replica, index);
        return replica;
    }

    /** Truncates each group that lost data to corruption. */
    void atDamage(boolean yes) throws IOException {
        NewDirectory.check(into);
        HostIdentity identity = directory.identity();
        LogSummary summary = directory.summary();
        if (summary.corruptions().isEmpty()) {
            throw new RefusedException(directory.path() + " is not damaged; nothing was changed");
        }
        StoredDamage first = summary.corruptions().get(0);
        terminal.print(
                "%s is damaged in %d places, first in %s at offset %d: %s",
                directory.path(),
                summary.corruptions().size(),
                first.file(),
                first.offset(),
                first.what());
        try (SalvagePlanner salvage = new SalvagePlanner(directory, terminal)) {
            Map<GroupId, Part> parts = salvage.parts();
            checkNeeded(parts);
            terminal.print(
                    "This will create %s with the data listed above. Groups copied "
                            + "unchanged: %s.",
                    into, intactReplicas(parts).keySet());
            printConsequences();
            terminal.confirm(yes);
            make(
                    identity,
                    parts,
                    salvage.formerGroups(),
                    "cut at the damage in " + first.file() + " at offset " + first.offset());
        }
    }

    private void checkNeeded(Map<GroupId, Part> parts) throws IOException {
        if (parts.isEmpty()) {
            throw new RefusedException(
                    "no group can be salvaged. Nothing was changed. Move "
                            + directory.path()
                            + " away and start the host from an empty directory.");
        }
        boolean isAll =
                parts.keySet().containsAll(directory.summary().groups())
                        && directory.summary().nameless().isEmpty();
        if (isAll && intactReplicas(parts).size() == parts.size()) {
            throw new RefusedException(
                    "the damage in "
                            + directory.path()
                            + " affects only obsolete or redundant data. A host opens it "
                            + "without loss, and so do 'export', 'recover' and 'cut --group'. "
                            + "There is nothing to cut, and nothing was changed.");
        }
    }

    private void printConsequences() {
        terminal.print(
                "Dropped entries may have been acknowledged; they are lost unless "
                        + "another replica has them. A truncated replica gets a new incarnation"
                        + " and cannot vote until it rejoins with 'lockstep members replace NODE"
                        + " --all-groups' (for a shard, 'lockstep shards hosts NODE,... --set"
                        + " SET'), which requires a quorum without it. If there is no such quorum,"
                        + " use 'recover-group' or 'recover' to continue with this replica alone.");
        terminal.print(
                "%s will be retired: its files are kept, but no host can start from it.",
                directory.path());
    }

    private static void checkRange(GroupId group, RecoveredReplica replica, long index)
            throws IOException {
        long least = replica.snapshot() == null ? 0 : replica.snapshot().position().index();
        if (index < least || index >= replica.lastIndex()) {
            throw new RefusedException(
                    "cannot cut group '"
                            + group
                            + "' after index "
                            + index
                            + ": --after must be between "
                            + least
                            + " (the snapshot index) and "
                            + (replica.lastIndex() - 1)
                            + " (the index before the last entry). Nothing was changed.");
        }
    }

    private static Map<GroupId, UUID> intactReplicas(Map<GroupId, Part> parts) {
        TreeMap<GroupId, UUID> intactReplicas = new TreeMap<>();
        parts.forEach(
                (group, part) -> {
                    if (part.intact()) {
                        intactReplicas.put(group, part.replica().id().incarnation());
                    }
                });
        return intactReplicas;
    }

    private void make(
            HostIdentity identity, Map<GroupId, Part> parts, SortedSet<Long> former, String what)
            throws IOException {
        try (NewDirectory made =
                NewDirectory.at(
                        into, identity.cluster(), identity.node(), intactReplicas(parts), former)) {
            for (Map.Entry<GroupId, Part> each : parts.entrySet()) {
                GroupId group = each.getKey();
                Part part = each.getValue();
                RecoveredReplica replica = part.replica();
                HardState hardState = replica.hardState();
                if (!part.intact()) {
                    // The vote belonged to the old incarnation. Keep the term, because the log may
                    // contain entries from it.
                    hardState =
                            new HardState(hardState.term(), null, hardState.longestPromiseNanos());
                    made.store().replica(group, replica.id().isWitness());
                }
                new ReplicaCopier(made.store(), group)
                        .copyUnchanged(
                                replica.founding(),
                                hardState,
                                ReplicaData.of(part.store(), group, replica, part.last()));
            }
            copyFaults(directory, into, terminal);
            made.finish(
                    directory.path(),
                    AuditRecord.now(what + ", from " + directory.path() + " into " + into));
        }
        terminal.print("Created %s. Start node %s from it.", into, identity.node());
    }

    /** The copy holds the same state, so the faults that were recorded for it still apply. */
    static void copyFaults(DataDirectory directory, Path into, Terminal terminal)
            throws IOException {
        List<String> names = StorageInspection.faultFiles(directory.view());
        for (String name : names) {
            Path copy = PrivateFiles.createFile(NewDirectory.unfinished(into).resolve(name));
            Files.write(copy, Files.readAllBytes(directory.path().resolve(name)));
        }
        if (!names.isEmpty()) {
            terminal.print("The recorded faults also apply to %s; 'inspect' lists them.", into);
        }
    }
}
