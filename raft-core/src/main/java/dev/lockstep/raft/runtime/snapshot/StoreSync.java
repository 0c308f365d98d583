package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.runtime.apply.StateSnapshots;
import dev.lockstep.raft.runtime.apply.StoreCondition;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.monitor.GroupLogger;
import dev.lockstep.raft.spi.StoreFullException;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Syncs a state machine's store for work on a snapshot loop, and says when to stop. Thread-safe.
 *
 * <p>Syncing before a checkpoint shortens the flush that the checkpoint does on the apply thread.
 * {@code StoreTroubleTest} asserts the effect.
 */
final class StoreSync {
    private static final Logger LOG = Loggers.of(ReplicaSnapshots.class);

    /**
     * After a sync this short, so little is unsynced that a checkpoint pauses writes briefly. It is
     * a tenth of the default election timeout.
     */
    private static final long SHORT_SYNC_NANOS = 100_000_000;

    private static final int MAX_SYNCS_BEFORE_CHECKPOINT = 3;

    private final Runnable requestSnapshot = this::requestSnapshot;
    private final GroupId group;
    private final SnapshotOwner replica;
    private final GroupLogger log;
    private final StateSnapshots applied;
    private final Executor writeLoop;
    private volatile boolean ended;

    /** What follows the next successful sync, or null unless the last one had no space. */
    private @Nullable Set<Runnable> afterSpace;

    StoreSync(
            GroupId group,
            SnapshotOwner replica,
            GroupLogger log,
            StateSnapshots applied,
            Executor writeLoop) {
        this.writeLoop = writeLoop;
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
     * Syncs the store, or halts the replica and returns false. A failure is not retried: a second
     * sync may report success after losing data.
     *
     * @throws DiskFullException if the store has no space. A snapshot is requested once it has
     */
    boolean sync(LogPosition position) throws DiskFullException {
        try {
            return timeSync(position) >= 0;
        } catch (StoreFullException e) {
            whenSpace(requestSnapshot);
            throw new DiskFullException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Returns whether the store was synced. If it is full, runs the action once it has space. */
    boolean syncOrDefer(LogPosition position, Runnable retry) {
        try {
            return timeSync(position) >= 0;
        } catch (StoreFullException e) {
            whenSpace(retry);
            return false;
        }
    }

    /** Leaves little for a checkpoint to flush on the apply thread. */
    void syncBeforeCheckpoint() {
        try {
            for (int i = 0; i < MAX_SYNCS_BEFORE_CHECKPOINT && isWanted(); i++) {
                if (timeSync(null) < SHORT_SYNC_NANOS) {
                    return;
                }
            }
        } catch (StoreFullException e) {
            whenSpace(requestSnapshot);
        }
    }

    /** Returns the duration of the sync, or -1 after halting the replica. */
    private long timeSync(@Nullable LogPosition position) throws StoreFullException {
        try {
            return applied.syncDurableState();
        } catch (StoreFullException e) {
            throw e;
        } catch (Throwable e) {
            JvmErrors.rethrowOutOfMemory(e);
            log.error(LOG, "{}: the state machine failed to sync its store", group, e);
            Fault fault = applied.notSynced(position, e);
            replica.post(() -> replica.fail(fault));
            return -1;
        }
    }

    private void requestSnapshot() {
        replica.post(() -> replica.step(new Event.Snapshots(new SnapshotEvent.Wanted())));
    }

    /** Repeats the sync until it succeeds, because an idle group would not notice free space. */
    private synchronized void whenSpace(Runnable action) {
        if (afterSpace == null) {
            afterSpace = new LinkedHashSet<>();
            retryLater();
        }
        afterSpace.add(action);
    }

    private void retryLater() {
        Runnable due =
                () -> {
                    if (isWanted()) {
                        writeLoop.execute(this::retry);
                    }
                };
        replica.post(() -> replica.runAfter(due, StoreCondition.RETRY_NANOS));
    }

    private void retry() {
        Set<Runnable> actions;
        synchronized (this) {
            actions = Objects.requireNonNull(afterSpace);
            afterSpace = null;
        }
        try {
            if (isWanted() && timeSync(null) >= 0) {
                actions.forEach(Runnable::run);
            }
        } catch (StoreFullException e) {
            actions.forEach(this::whenSpace);
        }
    }
}
