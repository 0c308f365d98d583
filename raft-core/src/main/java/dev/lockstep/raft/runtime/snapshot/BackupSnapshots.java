package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.backup.BackupStream;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.runtime.strategy.SnapshotStrategy;
import dev.lockstep.raft.spi.SnapshotReader;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Opens full snapshots for backups, and requests one if none is recent enough. Called on the core
 * loop.
 *
 * <p>Files are opened on the loop that also writes and deletes them. An open file stays readable
 * after its deletion, so from then on the replica neither tracks a backup nor waits for it.
 */
final class BackupSnapshots {
    private final GroupId group;
    private final SnapshotOwner replica;
    private final SnapshotStrategy store;
    private final Executor writeLoop;
    private final LongSupplier lostIndex;
    private final BiConsumer<Long, Exception> onLost;

    /** The requests that are with the write loop. */
    private final List<BackupRequest<?>> opening = new ArrayList<>();

    /** The requests that wait for the next snapshot. */
    private final List<BackupRequest<?>> waiting = new ArrayList<>();

    /** Whether a copy is being written, which may replace a file while a search opens it. */
    private boolean copying;

    BackupSnapshots(
            GroupId group,
            SnapshotOwner replica,
            SnapshotStrategy store,
            Executor writeLoop,
            LongSupplier lostIndex,
            BiConsumer<Long, Exception> onLost) {
        this.group = group;
        this.replica = replica;
        this.store = store;
        this.writeLoop = writeLoop;
        this.lostIndex = lostIndex;
        this.onLost = onLost;
    }

    void setCopying(boolean now) {
        copying = now;
    }

    boolean isCopying() {
        return copying;
    }

    boolean isWaiting() {
        return !waiting.isEmpty();
    }

    void add(BackupRequest<?> request) {
        if (copying && !request.waiter().future().isDone()) {
            waiting.add(request);
        } else if (!request.waiter().future().isDone()) {
            long atLeast = Math.max(request.index(), lostIndex.getAsLong() + 1);
            opening.add(request);
            writeLoop.execute(
                    () -> {
                        boolean responded = respond(request, atLeast);
                        replica.post(() -> searched(request, responded));
                    });
        }
    }

    private void searched(BackupRequest<?> request, boolean responded) {
        if (opening.remove(request) && !responded && !request.waiter().future().isDone()) {
            waiting.add(request);
            replica.step(new Event.Snapshots(new SnapshotEvent.FullWanted()));
        }
    }

    /** Retries the waiting requests after a snapshot was taken or installed. */
    void retry() {
        List<BackupRequest<?>> all = List.copyOf(waiting);
        waiting.clear();
        all.forEach(this::add);
    }

    void failAll(NotDone cause) {
        opening.forEach(request -> request.waiter().fail(cause));
        waiting.forEach(request -> request.waiter().fail(cause));
        opening.clear();
        waiting.clear();
    }

    /** Returns false if a new snapshot is needed. Runs on the write loop. */
    private boolean respond(BackupRequest<?> request, long atLeast) {
        try {
            for (SnapshotId id : store.list()) {
                if (id.position().index() >= atLeast && openIfFull(request, id)) {
                    return true;
                }
            }
            return false;
        } catch (IOException | RuntimeException e) {
            NotDone failure =
                    new NotDone(
                            NotDone.Reason.SNAPSHOT_FAILED,
                            "no backup of group "
                                    + group
                                    + " was made, because its snapshot cannot be read: "
                                    + Throwables.text(e)
                                    + ". Check the disk and retry, or use another replica");
            failure.initCause(e);
            request.waiter().fail(failure);
            return true;
        }
    }

    private boolean openIfFull(BackupRequest<?> request, SnapshotId id) throws IOException {
        Consumer<Exception> lost =
                cause -> replica.post(() -> onLost.accept(id.position().index(), cause));
        SnapshotMeta meta;
        try (InputStream in = store.open(id)) {
            meta = new SnapshotReader(in, "snapshot " + id).meta();
        } catch (IOException e) {
            lost.accept(e);
            throw e;
        }
        if (meta.byReference()) {
            return false;
        }
        request.succeed(
                new BackupStream(request.header(group, meta, id), id, store.open(id), lost));
        return true;
    }
}
