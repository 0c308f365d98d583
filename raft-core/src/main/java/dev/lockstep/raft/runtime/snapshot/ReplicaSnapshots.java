package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.PartialSnapshot;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.admin.Waiter;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.apply.ApplyFaults;
import dev.lockstep.raft.runtime.apply.CaptureTurns;
import dev.lockstep.raft.runtime.apply.CapturedState;
import dev.lockstep.raft.runtime.apply.StateSnapshots;
import dev.lockstep.raft.runtime.checkpoint.CapturedCheckpoint;
import dev.lockstep.raft.runtime.checkpoint.CheckpointStore;
import dev.lockstep.raft.runtime.files.CopySpace;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.GroupTasks;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.runtime.monitor.GroupLogger;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.SnapshotReader;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.SnapshotWriter;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs a core's snapshot tasks: takes, restores and deletes snapshots, and delegates transfers to
 * {@link ChunkReader} and {@link ChunkTransfer}. Called on the core loop. State is captured and
 * restored on the apply thread, and written on a snapshot loop.
 */
public final class ReplicaSnapshots implements SnapshotTask.Runner {
    private static final Logger LOG = Loggers.of(ReplicaSnapshots.class);

    private final GroupId group;
    private final SnapshotOwner replica;
    private final GroupLogger log;
    private final GroupView view;
    private final Applier applier;
    private final StateSnapshots applied;
    private final SnapshotStore store;
    private final SnapshotMemory memory;
    private final GroupTasks writeLoop;
    private final EventLoop receiveLoop;
    private final EventLoop readLoop;
    private final RaftListener listener;
    private final @Nullable CheckpointExpiry expiry;
    private @Nullable Helpers helpers;
    private @Nullable DivergedStateWriter diverged;
    private long newest;

    /** The turn for the next snapshot, from its request until the core takes that snapshot. */
    private CaptureTurns.@Nullable Turn nextTurn;

    /** The turn of the snapshot whose capture may still be queued. */
    private volatile CaptureTurns.@Nullable Turn capturing;

    /** The same two turns for the full copy of a durable state. */
    private CaptureTurns.@Nullable Turn nextCopyTurn;

    private CaptureTurns.@Nullable Turn copying;

    /** The highest index of a snapshot that was lost and not replaced, or -1. */
    private long lostIndex = -1;

    private volatile boolean ended;

    public ReplicaSnapshots(
            GroupId group,
            SnapshotOwner replica,
            GroupLogger log,
            GroupView view,
            Applier applier,
            SnapshotStore store,
            SnapshotMemory memory,
            GroupTasks writeLoop,
            EventLoop receiveLoop,
            EventLoop readLoop,
            RaftListener listener) {
        this.group = group;
        this.replica = replica;
        this.log = log;
        this.view = view;
        this.applier = applier;
        this.applied = applier.newSnapshots();
        CheckpointStore checkpoints = applied.checkpoints();
        this.store = checkpoints == null ? store : checkpoints;
        this.expiry =
                checkpoints == null
                        ? null
                        : new CheckpointExpiry(
                                replica,
                                checkpoints,
                                applied,
                                writeLoop,
                                receiveLoop::execute,
                                meta -> isWanted() && syncStore(meta.position()));
        this.memory = memory;
        this.writeLoop = writeLoop;
        this.receiveLoop = receiveLoop;
        this.readLoop = readLoop;
        this.listener = listener;
    }

    /** Serves transfers and requests. Most replicas see neither, so it is created on first use. */
    private record Helpers(
            DownloadAdmission download,
            ChunkTransfer chunks,
            ChunkInflater inflater,
            ChunkReader reader,
            BackupSnapshots backups,
            CopySpace space,
            CopyFinding finding,
            SnapshotWaiters waiters) {}

    private Helpers helpers() {
        if (helpers == null) {
            Executor receiving = receiveLoop::execute;
            DownloadAdmission download = new DownloadAdmission(memory, replica);
            CopyFinding finding = new CopyFinding(replica, view);
            helpers =
                    new Helpers(
                            download,
                            new ChunkTransfer(
                                    group, replica, log, store, applied, receiving, download,
                                    finding),
                            new ChunkInflater(group, replica, log, memory, receiving, download),
                            new ChunkReader(
                                    group,
                                    replica,
                                    store,
                                    memory,
                                    readLoop::execute,
                                    receiving,
                                    this::lost),
                            new BackupSnapshots(
                                    group, replica, store, writeLoop, () -> lostIndex, this::lost),
                            new CopySpace(),
                            finding,
                            new SnapshotWaiters());
        }
        return helpers;
    }

    /**
     * Restores the newest snapshot when the replica opens.
     *
     * @param then runs on the apply thread after the restore
     */
    public void restoreAtOpen(SnapshotMeta recovered, Runnable then) {
        newest = recovered.position().index();
        applied.snapshotIsDurable(newest);
        applied.restore(
                store,
                recovered,
                () -> {
                    reportSize(recovered);
                    then.run();
                    writeLoop.execute(() -> deleteBefore(recovered.position()));
                });
    }

    /** Reports the download and the checkpoints of an earlier replica to the core. */
    public void resumeTransfers() {
        PartialSnapshot partial = store.interrupted(group);
        if (partial != null) {
            replica.step(new Event.Snapshots(new SnapshotEvent.Interrupted(partial)));
        }
        if (store instanceof CheckpointStore checkpoints && checkpoints.hadFiles()) {
            checkpoints.published().forEach(this::copyFound);
            filesChanged();
        }
    }

    private void copyFound(SnapshotMeta meta) {
        replica.step(new Event.Snapshots(new SnapshotEvent.CopyFound(meta)));
    }

    private void filesChanged() {
        if (expiry != null) {
            expiry.onActivity();
        }
    }

    private boolean isCheckpoint(LogPosition position) {
        return store instanceof CheckpointStore checkpoints && checkpoints.has(position);
    }

    /** Keeps a copy of a durable state, so that a peer's download can resume. */
    private boolean keepIfCopy(SnapshotId id) {
        if (!applied.isDurable() || isCheckpoint(id.position())) {
            return applied.isDurable();
        }
        try (InputStream in = store.open(group, id)) {
            SnapshotMeta meta = new SnapshotReader(in, "snapshot " + id).meta();
            if (!meta.byReference()) {
                replica.post(() -> copyFound(meta));
            }
            return !meta.byReference();
        } catch (IOException e) {
            return false;
        }
    }

    /** Runs on the apply thread, so that the core learns the size before the log is replayed. */
    private void reportSize(SnapshotMeta recovered) {
        try {
            for (SnapshotId id : store.list(group)) {
                if (id.position().equals(recovered.position())) {
                    replica.post(
                            () ->
                                    measured(
                                            isCheckpoint(id.position())
                                                    ? recovered.ofTheLog()
                                                    : recovered,
                                            id));
                }
            }
        } catch (IOException | RuntimeException e) {
            log.warn(
                    LOG, "{}: could not read the snapshot's size; the next may be early", group, e);
        }
    }

    private void measured(SnapshotMeta meta, SnapshotId id) {
        replica.step(new Event.Snapshots(new SnapshotEvent.Measured(meta, id.bytes())));
    }

    /**
     * Deletes older snapshots, which remain if a peer was fetching one when the host stopped. They
     * are no longer needed as a fallback, because the newest has been read successfully.
     */
    private void deleteBefore(LogPosition restored) {
        try {
            for (SnapshotId id : store.list(group)) {
                if (!ended && id.position().index() < restored.index() && !keepIfCopy(id)) {
                    store.delete(group, id.position());
                }
            }
        } catch (IOException | RuntimeException e) {
            log.warn(LOG, "{}: could not delete the snapshots before {}", group, restored, e);
        }
    }

    /** Requests a snapshot that covers the given applied index. */
    public void request(long index, Waiter<Long> waiter) {
        helpers().waiters.add(index, waiter);
        if (newest > 0 && index <= newest) {
            helpers().reader.checkPresent(newest, this::serveWaiters);
        } else {
            serveWaiters();
        }
    }

    /** Opens a full snapshot for a backup, taking one if necessary. */
    public void backup(BackupRequest<?> request) {
        helpers().backups.add(request);
    }

    private void serveWaiters() {
        if (newest != lostIndex) {
            helpers().waiters.reached(newest);
        }
        if (!helpers().waiters.isEmpty()) {
            replica.step(new Event.Snapshots(new SnapshotEvent.Wanted()));
        }
    }

    private void lost(long index, Exception cause) {
        if (index > lostIndex && !ended) { // every request in a peer's window reports it
            lostIndex = index;
            log.warn(
                    LOG,
                    "{}: the snapshot at index {} is missing or corrupt ({}). The running state is intact, and a new snapshot replaces it; a leader that cannot take one hands over. Check the disk, and that nothing else changes the data directory",
                    group,
                    index,
                    Throwables.text(cause));
        }
        replica.step(new Event.Snapshots(new SnapshotEvent.Lost(index)));
    }

    /** Fails the waiters and cancels queued work, because the replica has closed or halted. */
    public void failAll(NotDone cause) {
        ended = true;
        cancelTurn();
        CaptureTurns.Turn queued = capturing;
        if (queued != null) {
            queued.cancel();
        }
        cancelCopyTurn();
        if (copying != null) {
            copying.cancel();
        }
        if (expiry != null) {
            expiry.close();
        }
        helpers().chunks.close();
        helpers().reader.close();
        helpers().waiters.failAll(cause);
        helpers().backups.failAll(cause);
    }

    /** Keeps the state of a replica that has diverged, unless its own store already does. */
    public void keepDiverged(long term, Membership members) {
        if (diverged == null && !applied.isDurable()) {
            diverged =
                    new DivergedStateWriter(
                            group,
                            replica,
                            log,
                            applied,
                            store,
                            memory,
                            writeLoop,
                            index -> new SnapshotMeta(new LogPosition(term, index), 0, members, 0));
            diverged.start();
        }
    }

    public boolean isKeepingDiverged() {
        return diverged != null && !diverged.isDone();
    }

    /**
     * Suspends a download and discards work that has not started, because the replica has closed.
     */
    public void close() {
        if (diverged != null) {
            diverged.close();
        }
        helpers().chunks.suspend();
    }

    // ---- taking ----

    /**
     * Returns whether the replica may capture its state now. If not, it gets a turn on the core
     * loop as soon as it may.
     */
    public boolean requestTurn(boolean isAwaited) {
        if (nextTurn == null) {
            nextTurn = newTurn();
        }
        return nextTurn.request(isAwaited);
    }

    /** Gives up a turn that the core has not used. */
    public void cancelTurn() {
        if (nextTurn != null) {
            nextTurn.end();
            nextTurn = null;
        }
    }

    @Override
    public void wantCopyTurn(SnapshotTask.WantCopyTurn task) {
        cancelCopyTurn();
        if (task.wanted() && !ended) {
            nextCopyTurn = memory.copies.newTurn(group, () -> replica.post(this::requestCopyTurn));
            replica.post(this::requestCopyTurn);
        }
    }

    private void requestCopyTurn() {
        if (nextCopyTurn != null && nextCopyTurn.request(true)) {
            replica.step(new Event.Snapshots(new SnapshotEvent.CopyTurn()));
        }
    }

    private void cancelCopyTurn() {
        if (nextCopyTurn != null) {
            nextCopyTurn.end();
            nextCopyTurn = null;
        }
    }

    private boolean isCopy(SnapshotMeta meta) {
        return applied.isDurable() && !meta.byReference();
    }

    private CaptureTurns.Turn newTurn() {
        return memory.captures().newTurn(group, () -> replica.post(() -> {}));
    }

    private CaptureTurns.Turn useTurn(boolean isCopy) {
        if (isCopy && nextCopyTurn != null) {
            copying = nextCopyTurn;
            nextCopyTurn = null;
            return copying;
        }
        // A witness stores its leader's position without waiting for a turn.
        CaptureTurns.Turn turn = nextTurn != null ? nextTurn : newTurn();
        nextTurn = null;
        capturing = turn;
        return turn;
    }

    @Override
    public void take(SnapshotTask.Take task) {
        boolean isCopy = isCopy(task.meta());
        CaptureTurns.Turn turn = useTurn(isCopy);
        CopySpace space = isCopy ? helpers().space : null;
        if (space != null) {
            helpers().backups.setCopying(true);
            if (helpers().backups.isWaiting()) {
                space.forget(); // a caller is not refused because of an earlier attempt
            }
        }
        Executor lane = isCopy && store.writesConcurrently() ? writeLoop::executeLong : writeLoop;
        applied.capture(
                task.meta().byReference(),
                state -> {
                    turn.captured(writeLoop::isRunning);
                    if (!isCopy) {
                        capturing = null;
                    }
                    long stateBytes = applied.stateBytes();
                    memory.writes.charge(state.replicated().size());
                    lane.execute(
                            () -> {
                                try {
                                    write(task.meta(), state, turn, stateBytes, space);
                                } finally {
                                    turn.end();
                                }
                            });
                },
                cause -> {
                    turn.end();
                    replica.post(() -> failed(task.meta(), cause));
                });
    }

    private void write(
            SnapshotMeta meta,
            CapturedState state,
            CaptureTurns.Turn turn,
            long stateBytes,
            @Nullable CopySpace space) {
        boolean refersToStore = meta.byReference() || store instanceof CheckpointStore;
        turn.working(() -> 0);
        memory.writes.charge(SnapshotMemory.FILE_BYTES);
        try {
            if (isWanted() && (!refersToStore || syncStore(meta.position()))) {
                if (applied.isDurable()) {
                    measureStore(stateBytes, space);
                }
                SnapshotId id = publish(meta, state, turn, space);
                log.info(LOG, "{}: snapshot {} is durable", group, id);
                replica.post(() -> taken(meta, id));
            }
        } catch (Throwable e) {
            if (isWanted()) {
                replica.post(() -> failed(meta, e));
            }
        } finally {
            memory.writes.release((long) SnapshotMemory.FILE_BYTES + state.replicated().size());
            state.close();
        }
    }

    /** Tells the core how much log it may retain, and checks that a copy fits. */
    private void measureStore(long stateBytes, @Nullable CopySpace space) throws IOException {
        long usableBytes = store.usableBytes();
        Event measured =
                new Event.Snapshots(new SnapshotEvent.StoreMeasured(stateBytes, usableBytes));
        replica.post(() -> replica.step(measured));
        if (space != null) {
            space.checkBefore(applied.sharesFiles() ? 0 : stateBytes, usableBytes);
        }
    }

    /**
     * Returns whether to continue writing. After a close, the group's next replica may be running
     * and would not know of the snapshot. After a state machine failure, a sync of its store cannot
     * be trusted.
     */
    private boolean isWanted() {
        return !ended && !applier.hasStopped();
    }

    /**
     * Syncs the durable store. Never retried: a second sync may report success after losing data.
     */
    private boolean syncStore(LogPosition position) {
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

    private SnapshotId publish(
            SnapshotMeta meta,
            CapturedState state,
            CaptureTurns.Turn turn,
            @Nullable CopySpace space)
            throws IOException {
        if (store instanceof CheckpointStore checkpoints
                && state.application() instanceof CapturedCheckpoint files) {
            turn.working(files::readBytes);
            try {
                return checkpoints.write(
                        group,
                        meta,
                        whileWanted(new CapturedState(state.replicated(), null), turn, null),
                        files);
            } finally {
                replica.post(this::filesChanged);
            }
        }
        return store.write(group, meta, whileWanted(state, turn, space));
    }

    private SnapshotStore.Content whileWanted(
            CapturedState state, CaptureTurns.Turn turn, @Nullable CopySpace space) {
        return new SnapshotStore.Content() {
            @Override
            public void writeTo(SnapshotWriter out) throws IOException {
                turn.working(out::writtenBytes);
                state.writeTo(out, this::isWanted);
            }

            @Override
            public void checkSpace(long writtenBytes, long usableBytes) throws IOException {
                if (space != null) {
                    space.checkDuring(writtenBytes, usableBytes);
                }
            }

            @Override
            public boolean isWanted() {
                return ReplicaSnapshots.this.isWanted();
            }
        };
    }

    private void taken(SnapshotMeta meta, SnapshotId id) {
        if (isCopy(meta)) {
            helpers().backups.setCopying(false);
            helpers().finding.clear();
        }
        measured(meta, id);
        applied.snapshotIsDurable(meta.position().index());
        replica.step(new Event.Snapshots(new SnapshotEvent.Taken(meta)));
        reached(meta.position().index());
        listener.snapshotTaken(group, meta.position());
    }

    private void reached(long index) {
        newest = Math.max(newest, index);
        if (index >= lostIndex) {
            lostIndex = -1;
        }
        if (helpers != null) {
            serveWaiters(); // some may have been added while this snapshot was being taken
            helpers().backups.retry();
        }
    }

    private void failed(SnapshotMeta meta, Throwable cause) {
        if (isCopy(meta)) {
            helpers().backups.setCopying(false);
            String message = helpers().finding.report(cause);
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
        if (!isCopy(meta) || newest == lostIndex) {
            view.snapshotFailed(
                    meta.position().index(),
                    "no snapshot could be taken: " + Throwables.text(cause));
            helpers().waiters.failAll(end);
        }
        if (!helpers().backups.isCopying()) {
            helpers().backups.failAll(end);
        }
        listener.snapshotFailed(group, meta.position(), cause);
    }

    // ---- installing ----

    @Override
    public void restore(SnapshotTask.Restore task) {
        LogPosition position = task.meta().position();
        log.info(LOG, "{}: installing the snapshot at {}", group, position);
        applied.restore(store, task.meta(), () -> restored(position));
        helpers().finding.clear();
        reached(position.index());
    }

    /** Called on the apply thread. */
    private void restored(LogPosition position) {
        replica.restored(position.index());
        replica.post(() -> listener.snapshotInstalled(group, position));
    }

    // ---- transferring ----

    public DownloadAdmission download() {
        return helpers().download;
    }

    /** Returns the recipient of incoming chunks. */
    public ChunkInflater inflater() {
        return helpers().inflater;
    }

    @Override
    public void sendChunk(SnapshotTask.SendChunk task) {
        helpers().reader.send(task);
    }

    @Override
    public void storeChunk(SnapshotTask.StoreChunk task) {
        filesChanged();
        helpers().chunks.storeChunk(task);
    }

    @Override
    public void abandon(SnapshotTask.Abandon task) {
        filesChanged();
        helpers().chunks.abandon(task);
    }

    @Override
    public void warnOfLag(SnapshotTask.WarnOfLag task) {
        log.warn(LOG, "{}: {}", group, LagWarning.text(task));
    }

    // ---- deleting ----

    @Override
    public void drop(SnapshotTask.Drop task) {
        // A restore from this snapshot may still be queued, if another was installed just after it.
        applier.afterAll(() -> writeLoop.execute(() -> delete(task.position())));
    }

    /**
     * Does nothing after the replica has stopped, because its successor may start from this
     * snapshot.
     */
    private void delete(LogPosition position) {
        if (ended) {
            return;
        }
        // A power loss can bring back a checkpoint's reference, which then relies on the store.
        if (isCheckpoint(position) && !(isWanted() && syncStore(position) && isWanted())) {
            return;
        }
        try {
            store.delete(group, position);
        } catch (IOException | RuntimeException e) {
            log.warn(LOG, "{}: could not delete snapshot {}", group, position, e);
        }
    }
}
