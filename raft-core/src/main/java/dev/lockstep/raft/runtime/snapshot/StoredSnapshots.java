package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.PartialSnapshot;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.apply.StateSnapshots;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.monitor.GroupLogger;
import dev.lockstep.raft.runtime.strategy.ExpiringFiles;
import dev.lockstep.raft.runtime.strategy.SnapshotStrategy;
import dev.lockstep.raft.spi.EventLoop;
import java.io.IOException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Finds the snapshots that an earlier replica has left, and deletes those that are no longer
 * needed. Called on the core loop unless noted.
 */
final class StoredSnapshots {
    private static final Logger LOG = Loggers.of(ReplicaSnapshots.class);

    private final GroupId group;
    private final SnapshotOwner replica;
    private final GroupLogger log;
    private final StateSnapshots applied;
    private final SnapshotStrategy store;
    private final StoreSync sync;
    private final Executor writeLoop;
    private final @Nullable CheckpointExpiry expiry;
    private long newest;

    StoredSnapshots(
            GroupId group,
            SnapshotOwner replica,
            GroupLogger log,
            StateSnapshots applied,
            StoreSync sync,
            Executor writeLoop,
            EventLoop receiveLoop) {
        this.group = group;
        this.replica = replica;
        this.log = log;
        this.applied = applied;
        this.store = applied.strategy();
        this.sync = sync;
        this.writeLoop = writeLoop;
        ExpiringFiles files = store.expiringFiles();
        // The next sweep repeats an expiry that a full store has prevented.
        expiry =
                files == null
                        ? null
                        : new CheckpointExpiry(
                                replica,
                                files,
                                applied,
                                writeLoop,
                                receiveLoop::execute,
                                meta ->
                                        sync.isWanted()
                                                && sync.syncOrDefer(meta.position(), () -> {}));
    }

    /** Restores the newest snapshot, and then runs an action on the apply thread. */
    void restore(SnapshotMeta recovered, Runnable then) {
        newest = recovered.position().index();
        applied.snapshotIsDurable(newest);
        applied.restore(
                recovered,
                () -> {
                    reportSize(recovered);
                    then.run();
                    writeLoop.execute(() -> deleteBefore(recovered.position()));
                });
    }

    /** Returns the index of the newest snapshot, or 0. */
    long newest() {
        return newest;
    }

    /** Records that a snapshot has been taken or installed. */
    void added(long index) {
        newest = Math.max(newest, index);
    }

    /** Reports the download and the checkpoints of an earlier replica to the core. */
    void resumeTransfers() {
        PartialSnapshot partial = store.interrupted();
        if (partial != null) {
            replica.step(new Event.Snapshots(new SnapshotEvent.Interrupted(partial)));
        }
        if (expiry != null) {
            expiry.resume(this::copyFound);
        }
    }

    private void copyFound(SnapshotMeta meta) {
        replica.step(new Event.Snapshots(new SnapshotEvent.CopyFound(meta)));
    }

    /** Reports that a download may have added or abandoned files. */
    void downloadChanged() {
        if (expiry != null) {
            expiry.onActivity();
        }
    }

    /** Reports that a copy may have added files. Thread-safe. */
    void copyWritten() {
        if (expiry != null) {
            replica.post(expiry::onActivity);
        }
    }

    /** Runs on the apply thread, so that the core learns the size before the log is replayed. */
    private void reportSize(SnapshotMeta recovered) {
        try {
            for (SnapshotId id : store.list()) {
                if (id.position().equals(recovered.position())) {
                    replica.post(() -> measured(store.asStored(recovered), id));
                }
            }
        } catch (IOException | RuntimeException e) {
            log.warn(
                    LOG, "{}: could not read the snapshot's size; the next may be early", group, e);
        }
    }

    /** Tells the core the size of a stored snapshot. */
    void measured(SnapshotMeta meta, SnapshotId id) {
        replica.step(new Event.Snapshots(new SnapshotEvent.Measured(meta, id.bytes())));
    }

    /**
     * Deletes older snapshots, which remain if a peer was fetching one when the host stopped. They
     * are no longer needed as a fallback, because the newest has been read successfully.
     */
    private void deleteBefore(LogPosition restored) {
        try {
            for (SnapshotId id : store.list()) {
                if (!sync.hasEnded()
                        && id.position().index() < restored.index()
                        && !store.keepsOlder(id, meta -> replica.post(() -> copyFound(meta)))) {
                    store.delete(id.position());
                }
            }
        } catch (IOException | RuntimeException e) {
            log.warn(LOG, "{}: could not delete the snapshots before {}", group, restored, e);
        }
    }

    /**
     * Deletes a snapshot, on a snapshot loop. Does nothing after the replica has stopped, because
     * its successor may start from this snapshot.
     */
    void delete(LogPosition position) {
        if (sync.hasEnded()) {
            return;
        }
        if (store.needsSyncToDelete(position)
                && !(sync.isWanted()
                        && sync.syncOrDefer(position, () -> delete(position))
                        && sync.isWanted())) {
            return;
        }
        try {
            store.delete(position);
        } catch (IOException | RuntimeException e) {
            log.warn(LOG, "{}: could not delete snapshot {}", group, position, e);
        }
    }

    void close() {
        if (expiry != null) {
            expiry.close();
        }
    }
}
