package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.LogStore;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Selects the groups for a command and checks that their replicas are usable. */
final class Groups {
    private Groups() {}

    static void check(DataDirectory directory, GroupId group) throws IOException {
        List<GroupId> all = directory.summary().groups();
        if (!all.contains(group)) {
            throw new RefusedException(
                    directory.path()
                            + " contains no group '"
                            + group
                            + "'; its groups are "
                            + all
                            + ". Nothing was changed.");
        }
    }

    /**
     * Returns a group's replica if it is intact.
     *
     * @throws StorageException if data was lost, so that the recovered replica differs from the
     *     stored one
     */
    static RecoveredReplica intact(LogStore store, GroupId group) throws IOException {
        RecoveredReplica replica = store.replica(group);
        Fault loss = loss(replica);
        if (loss != null) {
            throw new StorageException(loss);
        }
        return replica;
    }

    /** Returns the fault that describes the replica's data loss, or null if it is intact. */
    static @Nullable Fault loss(RecoveredReplica replica) {
        Fault loss = replica.damage();
        Fault before = replica.beganAnew();
        // A replica that has run since an earlier reset has a term above 0. A replica that was
        // reset because it had been removed has lost nothing.
        boolean isNew = before != null && before.code() != Fault.Code.AMNESIA;
        return loss == null && isNew && replica.hardState().term() == 0 ? before : loss;
    }

    /**
     * As {@link #intact}, with an error for the operator.
     *
     * @throws RefusedException if the group has lost data
     */
    static RecoveredReplica unaffected(LogStore store, GroupId group) throws IOException {
        try {
            return intact(store, group);
        } catch (StorageException e) {
            throw affected(group, e);
        }
    }

    static RefusedException affected(GroupId group, StorageException why) {
        return new RefusedException(
                "the damage in this directory affects group '"
                        + group
                        + "': "
                        + why.getMessage()
                        + " The tool changed nothing. Run 'verify' to list the affected groups,"
                        + " or 'cut --at-damage' to create a directory with their remaining "
                        + "data and the other groups unchanged.");
    }

    /**
     * Refuses replicas whose directory lacks the full state. A witness stores no commands, and a
     * state machine with its own durable store leaves only recent entries here.
     */
    static void checkFull(GroupId group, RecoveredReplica replica) throws IOException {
        checkNotWitness(group, replica);
        checkHoldsState(group, replica);
    }

    static void checkNotWitness(GroupId group, RecoveredReplica replica) throws IOException {
        if (replica.id().isWitness()) {
            throw new RefusedException(
                    replica.id()
                            + " is a witness of group '"
                            + group
                            + "' and stores no commands or state. Nothing was changed. Use the "
                            + "directory of a full replica, or select other groups with "
                            + "--group.");
        }
    }

    private static void checkHoldsState(GroupId group, RecoveredReplica replica)
            throws IOException {
        SnapshotMeta snapshot = replica.snapshot();
        if (snapshot != null && hasExternalState(replica)) {
            throw new RefusedException(
                    "the snapshot at "
                            + snapshot.position()
                            + " of group '"
                            + group
                            + "' holds no state: the state machine of "
                            + replica.id()
                            + " has its own durable store, which only that replica can use, and"
                            + " the log after the snapshot is not enough to rebuild it. Nothing"
                            + " was changed. Run 'lockstep backup FILE --group "
                            + group
                            + "' against a running host, "
                            + "or 'recover' if the group has lost its quorum.");
        }
    }

    /**
     * Refuses a replica with a recorded fault, which a backup or a new cluster would not inherit.
     */
    static void checkTrusted(LogStore store, GroupId group) throws IOException {
        Fault fault = store.recordedFault(group);
        if (fault != null) {
            throw new RefusedException(
                    "group '"
                            + group
                            + "' is halted by "
                            + fault
                            + " The tool changed nothing. Use another replica's directory or, if"
                            + " this is the best one left, run 'clear-fault' first.");
        }
    }

    /** Returns whether the state machine has its own durable store. */
    static boolean hasExternalState(RecoveredReplica replica) {
        SnapshotMeta snapshot = replica.snapshot();
        return snapshot != null && snapshot.byReference();
    }

    /** Returns the named groups, or all groups if none is named. */
    static List<GroupId> chosen(DataDirectory directory, Collection<GroupId> named)
            throws IOException {
        for (GroupId group : named) {
            check(directory, group);
        }
        return named.isEmpty()
                ? directory.summary().groups()
                : named.stream().distinct().sorted().toList();
    }
}
