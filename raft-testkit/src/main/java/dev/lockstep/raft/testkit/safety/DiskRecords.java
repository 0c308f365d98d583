package dev.lockstep.raft.testkit.safety;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.ReplicaWrite;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks what each replica of a group, including former ones, has written and synced. It stays
 * empty if storage is not watched. Each check returns a violation, or null if there is none.
 */
final class DiskRecords {
    private static final int LONG_SUFFIX = 5;

    private final Consumer<String> sometimes;
    private final AppliedCommands commands;
    private final KnownEntries entries = new KnownEntries();
    private final Memberships memberships = new Memberships();
    private final Map<ReplicaId, ReplicaRecord> records = new TreeMap<>();

    /** The replicas that were durably removed from their disks. */
    private final Set<ReplicaId> removed = new TreeSet<>();

    /** The current replica on each node. */
    private final Map<NodeId, ReplicaId> present = new TreeMap<>();

    /** The term of the last configuration written to any disk if it is joint, otherwise 0. */
    private long jointTerm;

    DiskRecords(AppliedCommands commands, Consumer<String> sometimes) {
        this.commands = commands;
        this.sometimes = sometimes;
    }

    Memberships memberships() {
        return memberships;
    }

    /** Returns the node's current replica, or null if its disk is empty or not watched. */
    @Nullable ReplicaId replicaOn(NodeId node) {
        return present.get(node);
    }

    @Nullable ReplicaRecord on(NodeId node) {
        ReplicaId replica = present.get(node);
        return replica == null ? null : records.get(replica);
    }

    /** Counts the replicas that satisfy the predicate. */
    int count(Predicate<ReplicaRecord> what) {
        return (int) records.values().stream().filter(what).count();
    }

    /**
     * Returns whether a quorum of any given membership satisfies the predicate; true if no
     * membership is known.
     */
    boolean isQuorum(List<Membership> ofOne, Predicate<ReplicaRecord> what) {
        if (memberships.areUnknown()) {
            return true;
        }
        for (Membership membership : ofOne) {
            if (Memberships.isQuorum(membership, voter -> is(voter, what))) {
                return true;
            }
        }
        return false;
    }

    private boolean is(ReplicaId voter, Predicate<ReplicaRecord> what) {
        ReplicaRecord record = records.get(voter);
        return record != null && what.test(record);
    }

    @Nullable String recovered(NodeId node, RecoveredReplica found) {
        if (removed.contains(found.id())) {
            return "recovered a replica that had been removed: " + found;
        }
        ReplicaId before = present.put(node, found.id());
        ReplicaRecord known = before == null ? null : records.get(before);
        boolean other = before != null && !before.equals(found.id());
        if (other && found.beganAnew() != null) {
            sometimes.accept("replica began anew after damage");
        } else if (other && known != null && known.hasSynced()) {
            return "had synced "
                    + known.lastDurable()
                    + " as "
                    + before
                    + " but recovered "
                    + found;
        }
        if (found.founding() != null) {
            memberships.bootstrapped(found.founding().initial());
        }
        ReplicaRecord disk = records.computeIfAbsent(found.id(), ReplicaRecord::new);
        if (known == disk && found.lastIndex() < disk.last()) {
            sometimes.accept("unsynced entries lost in a crash");
        }
        return disk.recovered(found);
    }

    @Nullable String wrote(NodeId node, ReplicaWrite write) {
        ReplicaRecord disk = on(node);
        if (disk == null) {
            return "writes to a replica that wasn't opened: " + write;
        }
        if (write.founding() != null) {
            memberships.bootstrapped(write.founding().initial());
        }
        String breach = write.truncateFrom() > 0 ? truncates(disk, write) : null;
        if (breach == null) {
            breach = disk.wrote(write);
        }
        for (Entry copy : write.copies()) {
            breach = breach == null ? entries.read(copy) : breach;
        }
        for (Entry entry : write.entries()) {
            if (entry.kind() == EntryKind.CONFIGURATION) {
                configured(entry);
            }
            if (breach == null) {
                breach = entries.wrote(entry, disk.termAt(entry.index() - 1), disk.isWitness());
            }
        }
        return breach;
    }

    private void configured(Entry entry) {
        Membership membership = MembershipFormat.decode(entry.payload());
        memberships.wrote(entry.position(), membership);
        boolean joint = membership.isJoint();
        if (!joint && entry.term() > jointTerm && jointTerm > 0) {
            sometimes.accept("joint configuration left by a successor");
        }
        jointTerm = joint ? entry.term() : 0;
    }

    private @Nullable String truncates(ReplicaRecord disk, ReplicaWrite write) {
        long from = write.truncateFrom();
        sometimes.accept("conflicting suffix truncated");
        if (disk.last() - from >= LONG_SUFFIX) {
            sometimes.accept("long conflicting suffix truncated");
        }
        long snapshot = write.base() == null ? 0 : write.base().index();
        return commands.dropping(disk, Math.max(from, snapshot + 1));
    }

    void syncingAll(NodeId node) {
        ReplicaRecord disk = on(node);
        if (disk != null) {
            disk.syncingAll();
        }
    }

    void syncing(NodeId node) {
        ReplicaRecord disk = on(node);
        if (disk != null) {
            disk.syncing();
        }
    }

    void synced(NodeId node) {
        ReplicaRecord disk = on(node);
        if (disk != null) {
            disk.synced();
        }
    }

    @Nullable String read(List<Entry> read) {
        sometimes.accept("entries read back from disk");
        for (Entry entry : read) {
            String breach = entries.read(entry);
            if (breach != null) {
                return breach;
            }
        }
        return null;
    }

    /** Records a removal; the replica must never be recovered again. */
    void removed(ReplicaId replica) {
        removed.add(replica);
    }

    /** Records a wiped disk. Its former contents still count towards past quorums. */
    void wiped(NodeId node) {
        present.remove(node);
    }
}
