package dev.lockstep.raft.runtime.opening;

import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.log.GroupCommitWriter;
import dev.lockstep.raft.runtime.loop.Throwables;

/** Builds the errors for a group that cannot be opened. */
final class OpeningFaults {

    private OpeningFaults() {}

    /** Returns the error for opening a group whose key is in use. */
    static IllegalStateException alreadyOpen(GroupId group, GroupHandle open) {
        String cause =
                !open.group().equals(group)
                        ? " has the same key as "
                                + open.group()
                                + ", which is open on this host; give it another name"
                        : open.context().isClosing()
                                ? " is still being closed on this host; wait for "
                                        + "RaftGroup.stopped before opening it again"
                                : " is already open on this host";
        return new IllegalStateException("group " + group + cause);
    }

    static Fault stateNotOpened(GroupId group, Throwable cause) {
        return new Fault(
                Fault.Code.STATE_MACHINE_FAILED,
                "the state machine of group "
                        + group
                        + " could not open its store: "
                        + Throwables.text(cause)
                        + ". The replica was not started, and its log is unchanged. Correct that "
                        + "error and open the group again.");
    }

    static Fault otherKind(ReplicaId found, GroupId group) {
        String kind = found.isWitness() ? "a witness" : "a full replica";
        return new Fault(
                Fault.Code.WRONG_DIRECTORY,
                "the replica of group "
                        + group
                        + " in this directory, "
                        + found
                        + ", is "
                        + kind
                        + " and cannot be opened as the other kind. Nothing was changed. Open it as "
                        + kind
                        + ". To change its kind, remove this member from the group, call "
                        + "RaftHost.remove for the group, open it as the other kind, and add it"
                        + " again.");
    }

    static Fault of(Throwable cause) {
        return cause instanceof DiskFullException
                ? new Fault(
                        Fault.Code.DISK_FULL,
                        "the group cannot be opened because the disk is full: "
                                + cause.getMessage()
                                + ". Nothing is lost. Free space on the disk, then close the "
                                + "group and open it again")
                : GroupCommitWriter.faultOf(cause);
    }

    static Fault notLoaded(GroupId group, RecoveredReplica recovered, Throwable cause) {
        // Only configurations are decoded here, and this version can read all that it writes.
        Fault.Code code =
                cause instanceof IllegalArgumentException
                        ? Fault.Code.INCOMPATIBLE_VERSION
                        : Fault.Code.BUG;
        return new Fault(
                code,
                recovered.id()
                        + " could not load the stored state of group "
                        + group
                        + ": "
                        + Throwables.text(cause)
                        + ". Nothing was changed. If a later version has used this directory, "
                        + "start that version.");
    }
}
