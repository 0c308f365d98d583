package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.runtime.apply.ApplyFaults;
import dev.lockstep.raft.runtime.apply.StateSnapshots;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.monitor.GroupLogger;
import org.slf4j.Logger;

/**
 * Syncs a state machine's store for work on a snapshot loop, and says when to stop. Thread-safe.
 */
final class StoreSync {
    private static final Logger LOG = Loggers.of(ReplicaSnapshots.class);

    private final GroupId group;
    private final SnapshotOwner replica;
    private final GroupLogger log;
    private final StateSnapshots applied;
    private volatile boolean ended;

    StoreSync(GroupId group, SnapshotOwner replica, GroupLogger log, StateSnapshots applied) {
        this.group = group;
        this.replica = replica;
        this.log = log;
        this.applied = applied;
    }

    /** Records that the replica has closed or halted. */
    void end() {
        ended = true;
    }

    boolean hasEnded() {
        return ended;
    }

    /**
     * Returns whether to continue writing. After a close, the group's next replica may be running
     * and would not know of the snapshot. After a state machine failure, a sync of its store cannot
     * be trusted.
     */
    boolean isWanted() {
        return !ended && !applied.hasStopped();
    }

    /**
     * Syncs the store, or halts the replica and returns false. Never retried: a second sync may
     * report success after losing data.
     */
    boolean sync(LogPosition position) {
        try {
            applied.syncDurableState();
            return true;
        } catch (Throwable e) {
            JvmErrors.rethrowOutOfMemory(e);
            log.error(LOG, "{}: the state machine failed to sync its store", group, e);
            replica.post(() -> replica.fail(ApplyFaults.notSynced(group, position, e)));
            return false;
        }
    }
}
