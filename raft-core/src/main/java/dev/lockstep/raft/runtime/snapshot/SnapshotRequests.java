package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.admin.Waiter;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.runtime.monitor.GroupLogger;
import dev.lockstep.raft.runtime.monitor.GroupView;
import org.slf4j.Logger;

/**
 * Serves the requests for a snapshot or a backup as snapshots are taken, fail or are lost. Called
 * on the core loop.
 */
final class SnapshotRequests {
    private static final Logger LOG = Loggers.of(ReplicaSnapshots.class);

    private final GroupId group;
    private final SnapshotOwner replica;
    private final GroupLogger log;
    private final GroupView view;
    private final StoreSync sync;
    private final StoredSnapshots stored;
    private final SnapshotWaiters waiters = new SnapshotWaiters();
    private final BackupSnapshots backups;
    private final CopyFinding finding;

    /** The highest index of a snapshot that was lost and not replaced, or -1. */
    private long lostIndex = -1;

    SnapshotRequests(SnapshotWrite.Context context, GroupView view, CopyFinding finding) {
        this.group = context.group();
        this.replica = context.replica();
        this.log = context.log();
        this.view = view;
        this.sync = context.sync();
        this.finding = finding;
        this.stored = context.stored();
        backups =
                new BackupSnapshots(
                        group,
                        replica,
                        context.applied().strategy(),
                        context.writeLoop(),
                        () -> lostIndex,
                        this::lost);
    }

    /**
     * Requests a snapshot that covers an index. The sender checks that an existing one is there.
     */
    void add(long index, Waiter<Long> waiter, ChunkSender sender) {
        waiters.add(index, waiter);
        long newest = stored.newest();
        if (newest > 0 && index <= newest) {
            sender.checkPresent(newest, this::serveWaiters);
        } else {
            serveWaiters();
        }
        if (index == 0 && newest == 0) { // the call has completed, and the core keeps the request
            replica.step(new Event.Snapshots(new SnapshotEvent.Wanted()));
        }
    }

    void add(BackupRequest<?> request) {
        backups.add(request);
    }

    private void serveWaiters() {
        if (stored.newest() != lostIndex) {
            waiters.reached(stored.newest());
        }
        if (!waiters.isEmpty()) {
            replica.step(new Event.Snapshots(new SnapshotEvent.Wanted()));
        }
    }

    void lost(long index, Exception cause) {
        if (index > lostIndex && !sync.hasEnded()) { // every request in a peer's window reports it
            lostIndex = index;
            log.warn(
                    LOG,
                    "{}: the snapshot at index {} is missing or corrupt ({}). The"
                            + " running state is intact, and a new snapshot replaces it; a leader"
                            + " that cannot take one hands over. Check the disk, and that nothing"
                            + " else changes the data directory",
                    group,
                    index,
                    Throwables.text(cause));
        }
        replica.step(new Event.Snapshots(new SnapshotEvent.Lost(index)));
    }

    /** Records that a copy is being written, and returns whether a backup waits for it. */
    boolean copyStarted() {
        backups.setCopying(true);
        return backups.isWaiting();
    }

    void copyTaken() {
        backups.setCopying(false);
        finding.clear();
    }

    /** Records that a snapshot has been taken or installed. */
    void reached(long index) {
        if (index >= lostIndex) {
            lostIndex = -1;
        }
        serveWaiters(); // some may have been added while this snapshot was being taken
        backups.retry();
    }

    void failed(SnapshotMeta meta, boolean isCopy, Throwable cause) {
        if (isCopy) {
            backups.setCopying(false);
            String message = finding.report(cause);
            log.warn(
                    LOG,
                    "{}: {}",
                    group,
                    message,
                    cause instanceof DiskFullException ? null : cause);
        } else if (cause instanceof DiskFullException) {
            log.warn(
                    LOG,
                    "{}: no free space for a snapshot at {} ({}). The previous "
                            + "snapshot is kept, and the log grows until a retry succeeds. Free"
                            + " space on the disk",
                    group,
                    meta.position(),
                    cause.getMessage());
        } else {
            log.error(
                    LOG,
                    "{}: no snapshot could be taken at {}; the log keeps growing",
                    group,
                    meta.position(),
                    cause);
        }
        replica.step(new Event.Snapshots(new SnapshotEvent.Failed(meta)));
        NotDone end =
                new NotDone(
                        NotDone.Reason.SNAPSHOT_FAILED,
                        "no snapshot could be taken at "
                                + meta.position()
                                + ": "
                                + Throwables.text(cause));
        end.initCause(cause);
        // A snapshot by reference follows a failed copy, but it cannot replace a lost file.
        if (!isCopy || stored.newest() == lostIndex) {
            view.snapshotFailed(
                    meta.position().index(),
                    "no snapshot could be taken: " + Throwables.text(cause));
            waiters.failAll(end);
        }
        if (!backups.isCopying()) {
            backups.failAll(end);
        }
    }

    void failAll(NotDone cause) {
        waiters.failAll(cause);
        backups.failAll(cause);
    }
}
