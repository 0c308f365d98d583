package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.storage.StorageInspection;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Determines what can be kept of each group in a corrupt directory, using the host's own recovery.
 * An intact group is kept unchanged. A group with corrupt entries is kept up to the first of them.
 * A group that may have lost its term or vote is kept up to the first corruption in the log.
 */
final class SalvagePlanner implements Closeable {
    private final DataDirectory directory;
    private final Terminal terminal;

    /** The recovered log, or null if a host would refuse to open it. */
    private final @Nullable LogStore found;

    private @Nullable LogStore before;

    /** The keys of groups that existed here but cannot be salvaged. */
    private final TreeSet<Long> leftOut = new TreeSet<>();

    /**
     * The retained part of a group.
     *
     * @param store the store to read it from
     * @param last the index of the last retained entry
     * @param intact whether nothing is dropped, so that the replica keeps its incarnation
     */
    record Part(LogStore store, RecoveredReplica replica, long last, boolean intact) {}

    SalvagePlanner(DataDirectory directory, Terminal terminal) throws IOException {
        this.directory = directory;
        this.terminal = terminal;
        this.found = open();
    }

    private @Nullable LogStore open() throws IOException {
        try {
            return directory.open();
        } catch (StorageException e) {
            terminal.print(
                    "A host would refuse to open this log, so only data before the "
                            + "first damage is kept: %s",
                    e.getMessage());
            return null;
        }
    }

    /** Returns the retained part of each group, and prints what is kept and dropped. */
    Map<GroupId, Part> parts() throws IOException {
        TreeMap<GroupId, Part> parts = new TreeMap<>();
        LogSummary summary = directory.summary();
        for (GroupId group : summary.groups()) {
            Part part = part(group);
            if (part != null) {
                parts.put(group, part);
            } else {
                leftOut.add(group.key());
            }
        }
        for (long key : summary.nameless()) {
            terminal.print("group %s is left out: only its key is known", summary.name(key));
        }
        return parts;
    }

    /**
     * As {@link StorageInspection#formerGroups}, plus the omitted groups. Call after {@link
     * #parts}.
     */
    SortedSet<Long> formerGroups() {
        SortedSet<Long> former = new TreeSet<>(leftOut);
        LogStore opened = found == null ? before : found;
        if (opened != null) {
            former.addAll(StorageInspection.formerGroups(opened));
        }
        if (found == null) {
            former.add(0L); // any group may have had records after the corruption
        }
        return former;
    }

    private @Nullable Part part(GroupId group) throws IOException {
        LogStore store = found;
        if (store != null) {
            try {
                RecoveredReplica replica = store.replica(group);
                Fault loss = Groups.loss(replica);
                if (loss == null) {
                    terminal.print(
                            "group '%s': no data is lost; it is kept unchanged up to index %d",
                            group, replica.lastIndex());
                    return new Part(store, replica, replica.lastIndex(), true);
                }
                if (replica.damage() != null && !replica.lacksState()) {
                    return upToFirstLost(store, group, replica);
                }
                terminal.print("group '%s': %s", group, loss.message());
            } catch (StorageException e) {
                terminal.print("group '%s': %s", group, e.getMessage());
            }
        }
        return beforeCorruption(group);
    }

    private @Nullable Part upToFirstLost(LogStore store, GroupId group, RecoveredReplica replica) {
        if (hasExternalState(group, replica)) {
            return null;
        }
        List<LogPosition> lost = replica.damaged();
        long last = lost.get(0).index() - 1;
        terminal.print(
                "group '%s': keeps its entries up to index %d, and DROPS those from "
                        + "%d to %d. Of these, %d are unreadable, starting at %s. If another "
                        + "member has them, start the host from this directory instead: it will"
                        + " fetch them and repair its log.",
                group, last, last + 1, replica.lastIndex(), lost.size(), lost.get(0));
        return new Part(store, replica, last, false);
    }

    private @Nullable Part beforeCorruption(GroupId group) throws IOException {
        try {
            LogStore store = before();
            RecoveredReplica replica = withItsSnapshot(store, group);
            if (replica.hardState().term() == 0) {
                terminal.print(
                        "group '%s' is left out: it has no data before the first damage", group);
                return null;
            }
            if (hasExternalState(group, replica)) {
                return null;
            }
            terminal.print(
                    "  keeps the data before the first damage, up to index %d, and "
                            + "DROPS the rest; the last readable entry is %d",
                    replica.lastIndex(),
                    Math.max(directory.summary().lastEntry(group), replica.lastIndex()));
            return new Part(store, replica, replica.lastIndex(), false);
        } catch (StorageException | RefusedException e) {
            terminal.print("group '%s' is left out: %s", group, e.getMessage());
            return null;
        }
    }

    /**
     * Reports a group with its own durable store. That store would be ahead of the truncated log,
     * and a host would refuse to open them together.
     */
    private boolean hasExternalState(GroupId group, RecoveredReplica replica) {
        boolean isElsewhere = Groups.hasExternalState(replica);
        if (isElsewhere) {
            terminal.print(
                    "group '%s' is left out: its state machine keeps its own durable "
                            + "store, which cannot be truncated. The replica will be reset and "
                            + "must rejoin with 'lockstep members replace NODE --all-groups' (for"
                            + " a shard, 'lockstep shards hosts NODE,... --set SET'). If another"
                            + " member has the lost entries, start the host from this directory"
                            + " instead: it will fetch them and repair its log.",
                    group);
        }
        return isElsewhere;
    }

    /**
     * Recovers a replica, raising its term if its snapshot has a later term than the truncated log.
     * This is safe because the replica gets a new incarnation, which has never voted.
     */
    private static RecoveredReplica withItsSnapshot(LogStore store, GroupId group)
            throws IOException {
        try {
            return Groups.intact(store, group);
        } catch (StorageException e) {
            List<SnapshotId> snapshots = store.snapshots().list(group);
            HardState known = store.written(group).hardState();
            long term =
                    snapshots.isEmpty() ? 0 : snapshots.get(snapshots.size() - 1).position().term();
            if (term <= known.term()) {
                throw e;
            }
            HardState raised = new HardState(term, null, known.longestPromiseNanos());
            store.append(new ReplicaWrite(group, null, raised, 0, List.of()));
            store.sync();
            return Groups.intact(store, group);
        }
    }

    private LogStore before() throws IOException {
        LogStore opened = before;
        if (opened == null) {
            opened = directory.openBeforeCorruption();
            before = opened;
        }
        return opened;
    }

    @Override
    public void close() throws IOException {
        LogStore opened = before;
        try {
            if (found != null) {
                found.close();
            }
        } finally {
            if (opened != null) {
                opened.close();
            }
        }
    }
}
