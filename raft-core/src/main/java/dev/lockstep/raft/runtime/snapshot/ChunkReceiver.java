package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.runtime.apply.StateSnapshots;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.monitor.GroupLogger;
import dev.lockstep.raft.runtime.strategy.Receipt;
import dev.lockstep.raft.runtime.strategy.SnapshotStrategy;
import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Stores and verifies incoming snapshot chunks on the receive loop. It uses no snapshot loop, so a
 * slow local snapshot cannot delay another group's transfer.
 *
 * <p>A file is verified 256 KiB at a time, and other groups store chunks between the steps. A
 * checkpoint's download passes its intermediate syncs to a snapshot thread, and runs them itself if
 * that thread has not started in time.
 *
 * <p>Called on the core loop.
 */
final class ChunkReceiver {
    private static final Logger LOG = Loggers.of(ChunkReceiver.class);

    private final GroupId group;
    private final SnapshotOwner replica;
    private final GroupLogger log;
    private final SnapshotStrategy store;
    private final StateSnapshots applied;
    private final Executor receiveLoop;
    private final DownloadAdmission admission;
    private final CopyFinding finding;

    private volatile boolean ended;

    /** The last snapshot that did not fit on the disk. Confined to the receive loop. */
    private @Nullable SnapshotId lastOutOfSpace;

    /** The furthest offset stored of that download or the current one. Confined likewise. */
    private long furthestBytes;

    ChunkReceiver(
            GroupId group,
            SnapshotOwner replica,
            GroupLogger log,
            StateSnapshots applied,
            Executor receiveLoop,
            DownloadAdmission admission,
            CopyFinding finding) {
        this.finding = finding;
        this.admission = admission;
        this.group = group;
        this.replica = replica;
        this.log = log;
        this.store = applied.strategy();
        this.applied = applied;
        this.receiveLoop = receiveLoop;
    }

    void storeChunk(SnapshotTask.StoreChunk task) {
        admission.storeStarted();
        receive(
                task.id(),
                () -> proceed(task.id(), store.receive(task.id(), task.offset(), task.bytes())));
    }

    /**
     * Runs each step as a separate task, so that other groups can store chunks while a large file
     * is verified.
     */
    private void receive(SnapshotId id, Step step) {
        receiveLoop.execute(
                () -> {
                    if (ended) {
                        return; // the group's next replica may already be running
                    }
                    SnapshotEvent event;
                    try {
                        event = step.run();
                    } catch (Throwable e) { // the core must get an event, or the fetch hangs
                        event = unusable(id, e);
                    }
                    if (event != null) {
                        SnapshotEvent result = event;
                        replica.post(
                                () -> {
                                    replica.step(new Event.Snapshots(result));
                                    admission.storeEnded();
                                });
                    }
                });
    }

    /** A step of receiving a snapshot. */
    private interface Step {
        /** Returns the event for the core, or null if it has arranged another step. */
        @Nullable SnapshotEvent run() throws IOException;
    }

    private @Nullable SnapshotEvent proceed(SnapshotId id, Receipt receipt) {
        if (receipt instanceof Receipt.Unfinished unfinished) {
            return continueWith(id, () -> proceed(id, unfinished.next().run()));
        }
        if (receipt instanceof Receipt.NeedsLocalState needs) {
            applied.captureForReuse(
                    local -> receive(id, () -> proceed(id, needs.next().run(local))));
            return null;
        }
        return stored(id, ((Receipt.Stored) receipt).nextOffset());
    }

    private @Nullable SnapshotEvent stored(SnapshotId id, long bytes) {
        // A retry may start again, so only progress past the failure shows that there is space.
        if (lastOutOfSpace == null || bytes > furthestBytes) {
            furthestBytes = bytes;
            clearOutOfSpace();
        }
        return bytes < id.bytes()
                ? new SnapshotEvent.Stored(id, bytes)
                : continueWith(id, () -> verify(id));
    }

    private void clearOutOfSpace() {
        if (lastOutOfSpace != null) {
            lastOutOfSpace = null;
            replica.post(finding::clear);
        }
    }

    private @Nullable SnapshotEvent continueWith(SnapshotId id, Step next) {
        receive(id, next);
        return null;
    }

    private @Nullable SnapshotEvent verify(SnapshotId id) throws IOException {
        SnapshotMeta meta = store.prove(id);
        if (meta != null) {
            furthestBytes = 0;
            clearOutOfSpace();
        }
        return meta == null
                ? continueWith(id, () -> verify(id))
                : new SnapshotEvent.Received(id, meta);
    }

    private SnapshotEvent unusable(SnapshotId id, Throwable cause) {
        if (cause instanceof DiskFullException) {
            replica.post(() -> finding.report(cause));
        }
        if (!(cause instanceof DiskFullException)) {
            log.warn(LOG, "{}: discarding the fetched data of snapshot {}", group, id, cause);
            endDownload(store::discardFailedDownload);
            if (cause instanceof StorageException named
                    && named.fault().code() == Fault.Code.SNAPSHOT_CORRUPT) {
                return new SnapshotEvent.Corrupt(id);
            }
        } else if (!id.equals(lastOutOfSpace)) { // log once, although the fetch is retried
            log.warn(LOG, "{}: no free space for snapshot {}: {}", group, id, cause.getMessage());
            lastOutOfSpace = id;
        }
        return new SnapshotEvent.Unusable(id);
    }

    void abandon(SnapshotTask.Abandon task) {
        receiveLoop.execute(() -> endDownload(store::abandon));
    }

    /** Leaves a partial download to the group's next replica. */
    void suspend() {
        receiveLoop.execute(() -> endDownload(store::suspend));
    }

    private void endDownload(Closeable end) {
        try {
            end.close();
        } catch (IOException | RuntimeException e) {
            log.warn(LOG, "{}: could not delete a partial snapshot", group, e);
        }
    }

    /** Skips queued receive steps, because the replica has closed or halted. */
    void close() {
        ended = true;
        admission.close();
    }
}
