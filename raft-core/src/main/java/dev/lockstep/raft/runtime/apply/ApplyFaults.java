package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.RecentError;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.spi.StoreFullException;
import org.jspecify.annotations.Nullable;

/** Builds the faults that stop a replica from applying entries, and the failure of a query. */
public final class ApplyFaults {
    /** Explains how to reset one group without affecting the others in its directory. */
    static final String RESET_ADVICE =
            ". Otherwise, reset only this group's replica with "
                    + "'lockstep reset NODE --group GROUP'. "
                    + "A store of another group, or with unreadable notes, must be emptied first.";

    private ApplyFaults() {}

    static Fault machineThrew(GroupId group, LogPosition at, Throwable cause) {
        return new Fault(
                Fault.Code.STATE_MACHINE_FAILED,
                "the state machine of group "
                        + group
                        + " threw at entry "
                        + at
                        + ": "
                        + Throwables.text(cause)
                        + ". The entry is committed and skipping it would make the replicas "
                        + "diverge, so this replica has stopped before it. Fix the state "
                        + "machine and open the group again. To reproduce the failure, stop this "
                        + "host and use raft-storage-tools: Replay.of(directory, \""
                        + group
                        + "\").open(...).runTo("
                        + at.index()
                        + "). A durable state machine needs a copy of its store. See "
                        + "docs/guides/replay.md, also for rolling out the fix.");
    }

    static Fault dataUnreadable(GroupId group, boolean isRestored, Throwable cause) {
        return new Fault(
                Fault.Code.STATE_MACHINE_FAILED,
                "the state machine of group "
                        + group
                        + " cannot read "
                        + (isRestored ? "the snapshot that it restored: " : "its store: ")
                        + Throwables.text(cause)
                        + ". The data is intact, and this replica has stopped before using it."
                        + " Start this host with a release that reads the data: roll back after a"
                        + " deploy, or roll forward if a newer release wrote it.");
    }

    static NotDone queryFailed(GroupId group, Throwable cause) {
        NotDone failure =
                new NotDone(
                        NotDone.Reason.QUERY_FAILED,
                        "the state machine of group "
                                + group
                                + " failed a query: "
                                + Throwables.text(cause));
        failure.initCause(cause);
        return failure;
    }

    /** Creates a failure whose reason makes a remote client ask another replica. */
    static NotDone queryMetCorruption(GroupId group, Throwable cause) {
        NotDone failure =
                new NotDone(
                        NotDone.Reason.BEHIND,
                        "the store of group "
                                + group
                                + " is corrupt on this replica; read from another one: "
                                + Throwables.text(cause));
        failure.initCause(cause);
        return failure;
    }

    static Fault storeCorrupt(GroupId group, String corruption, Throwable cause) {
        return new Fault(
                Fault.Code.STATE_MACHINE_FAILED,
                "the store of group "
                        + group
                        + " is corrupt: "
                        + corruption
                        + ". This replica has stopped after "
                        + Throwables.text(cause)
                        + ". "
                        + RecentError.remedyFor("STORE_CORRUPT"));
    }

    public static Fault storeFull(GroupId group, StoreFullException cause) {
        return new Fault(
                Fault.Code.DISK_FULL,
                "the store of group "
                        + group
                        + " has no space: "
                        + cause.getMessage()
                        + ". Acknowledged writes are safe in the log. Free space on that disk or"
                        + " enlarge it, and this replica resumes by itself.");
    }

    static Fault notCommitted(GroupId group, LogPosition last, Throwable cause) {
        return storeFailed(group, "commit entries up to " + last + " to its store", cause);
    }

    public static Fault notSynced(GroupId group, @Nullable LogPosition last, Throwable cause) {
        return storeFailed(group, "sync its store" + (last == null ? "" : " up to " + last), cause);
    }

    private static Fault storeFailed(GroupId group, String toDo, Throwable cause) {
        return new Fault(
                Fault.Code.STATE_MACHINE_FAILED,
                "the state machine of group "
                        + group
                        + " failed to "
                        + toDo
                        + ": "
                        + Throwables.text(cause)
                        + ". The contents of the store are unknown, so this replica has stopped"
                        + " without compacting its log. Repair the store and open the group "
                        + "again; the missing entries are then reapplied. After a disk failure,"
                        + " reboot first unless the store rewrites its data on opening: the "
                        + "page cache may hold data that is not on disk.");
    }

    /** Returns the fault for a failure in the runtime itself, not in the state machine or disk. */
    static Fault internalError(GroupId group, Throwable cause) {
        return new Fault(
                Fault.Code.BUG,
                "internal error while applying entries of group "
                        + group
                        + ": "
                        + Throwables.text(cause)
                        + ". Committed entries cannot be skipped, so this replica has stopped. "
                        + "Acknowledged writes are safe. Open the group again. Please "
                        + "report this with the log output.");
    }
}
