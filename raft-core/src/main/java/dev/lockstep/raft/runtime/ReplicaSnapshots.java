package dev.lockstep.raft.runtime;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.SnapshotWriter;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out what one core wants done with snapshots: takes and writes them, reads and stores
 * parts of them. It is called in the host's loop; the work is done in the apply loop, in the
 * group's loop for snapshots that are taken, and where parts are stored or read to be sent in the
 * loop for receiving or reading: one group's slow snapshot doesn't hold up what another one
 * fetches.
 */
final class ReplicaSnapshots implements SnapshotTask.Runner {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaSnapshots.class);

    private final GroupId group;
    private final Replica replica;
    private final GroupLog log;
    private final GroupTurn turn;
    private final Applier applier;
    private final SnapshotStore store;
    private final Executor writeLoop;
    private final EventLoop receiveLoop;
    private final EventLoop readLoop;
    private final RaftListener listener;
    private final SnapshotWaiters waiters = new SnapshotWaiters();
    private long newest;
    private volatile boolean ended;

    /** The last that was fetched and didn't fit. */
    private @Nullable SnapshotId withoutRoom;

    ReplicaSnapshots(
            GroupId group,
            Replica replica,
            GroupTurn turn,
            Applier applier,
            SnapshotStore store,
            Executor writeLoop,
            EventLoop receiveLoop,
            EventLoop readLoop,
            RaftListener listener) {
        this.group = group;
        this.replica = replica;
        this.log = replica.log();
        this.turn = turn;
        this.applier = applier;
        this.store = store;
        this.writeLoop = writeLoop;
        this.receiveLoop = receiveLoop;
        this.readLoop = readLoop;
        this.listener = listener;
    }

    /**
     * The state machine begins where the newest snapshot ends.
     *
     * @param then told in the apply loop once it has
     */
    void begin(SnapshotMeta recovered, Runnable then) {
        newest = recovered.position().index();
        applier.snapshotIsDurable(newest);
        applier.restore(
                store,
                recovered,
                () -> {
                    then.run();
                    writeLoop.execute(() -> deleteBefore(recovered.position()));
                });
    }

    /**
     * An older one may be left that was still being fetched when the host stopped. The newer one is
     * known to be readable to its end now, so the older needs not take its place.
     */
    private void deleteBefore(LogPosition restored) {
        try {
            for (SnapshotId id : store.list(group)) {
                if (!ended && id.position().index() < restored.index()) {
                    store.delete(group, id.position());
                }
            }
        } catch (IOException | RuntimeException e) {
            log.warn(LOG, "{}: snapshots before {} aren't deleted", group, restored, e);
        }
    }

    /** Somebody wants a snapshot that holds all up to an index, which is applied. */
    void want(long index, Waiter<Long> who) {
        waiters.add(index, who);
        waiters.reached(newest);
        if (!waiters.isEmpty()) {
            replica.step(new Event.Snapshots(new SnapshotEvent.Wanted()));
        }
    }

    /** The replica is closed, or has failed. */
    void endAll(NotDone why) {
        ended = true;
        waiters.endAll(why);
    }

    // ---- taking ----

    @Override
    public void take(SnapshotTask.Take work) {
        applier.freeze(
                work.meta().byReference(),
                state -> writeLoop.execute(() -> write(work.meta(), state)),
                why -> turn.post(() -> failed(work.meta(), why)));
    }

    private void write(SnapshotMeta meta, FrozenState state) {
        try {
            if (isWanted() && (!meta.byReference() || syncs(meta))) {
                SnapshotId id = store.write(group, meta, whileWanted(state));
                log.info(LOG, "{}: snapshot {} is durable", group, id);
                turn.post(() -> taken(meta));
            }
        } catch (Throwable e) {
            if (isWanted()) {
                turn.post(() -> failed(meta, e));
            }
        } finally {
            state.close();
        }
    }

    /**
     * The next replica of this group may have begun already, and wouldn't know of it. And a state
     * machine that has failed isn't asked to sync its store, nor does its word count any more.
     */
    private boolean isWanted() {
        return !ended && !applier.hasStopped();
    }

    /** Never tried again: a second try may say that all is there, though it isn't. */
    private boolean syncs(SnapshotMeta meta) {
        try {
            applier.syncOwnState();
            return true;
        } catch (Throwable e) {
            log.error(LOG, "{}: the state machine failed to sync its store", group, e);
            turn.post(() -> replica.fail(ApplyingFaults.notSynced(group, meta.position(), e)));
            return false;
        }
    }

    private SnapshotStore.Content whileWanted(FrozenState state) {
        return new SnapshotStore.Content() {
            @Override
            public void writeTo(SnapshotWriter out) throws IOException {
                state.writeTo(out);
            }

            @Override
            public boolean isWanted() {
                return ReplicaSnapshots.this.isWanted();
            }
        };
    }

    private void taken(SnapshotMeta meta) {
        applier.snapshotIsDurable(meta.position().index());
        replica.step(new Event.Snapshots(new SnapshotEvent.Taken(meta)));
        reached(meta.position().index());
        listener.snapshotTaken(group, meta.position());
    }

    private void reached(long index) {
        newest = Math.max(newest, index);
        waiters.reached(newest);
        if (!waiters.isEmpty()) { // asked while an earlier one was being taken
            replica.step(new Event.Snapshots(new SnapshotEvent.Wanted()));
        }
    }

    private void failed(SnapshotMeta meta, Throwable why) {
        if (why instanceof DiskFullException) {
            log.warn(
                    LOG,
                    "{}: no room for a snapshot at {} ({}); the one before it stays, the log keeps"
                            + " growing, and it is tried again later. Make room on that disk",
                    group,
                    meta.position(),
                    why.getMessage());
        } else {
            log.error(
                    LOG,
                    "{}: no snapshot could be taken at {}; the log keeps growing",
                    group,
                    meta.position(),
                    why);
        }
        replica.step(new Event.Snapshots(new SnapshotEvent.Failed(meta)));
        NotDone end =
                new NotDone(
                        NotDone.Reason.SNAPSHOT_FAILED,
                        "no snapshot could be taken at "
                                + meta.position()
                                + ": "
                                + Thrown.text(why));
        end.initCause(why);
        waiters.endAll(end);
        listener.snapshotFailed(group, meta.position(), why);
    }

    // ---- installing ----

    @Override
    public void restore(SnapshotTask.Restore work) {
        LogPosition position = work.meta().position();
        log.info(LOG, "{}: installs the snapshot of {}", group, position);
        applier.restore(store, work.meta(), () -> restored(position));
        reached(position.index());
    }

    /** In the apply loop. */
    private void restored(LogPosition position) {
        replica.restored(position.index());
        turn.post(() -> listener.snapshotInstalled(group, position));
    }

    // ---- parts ----

    @Override
    public void sendChunk(SnapshotTask.SendChunk work) {
        readLoop.execute(
                () -> {
                    SnapshotChunk chunk = read(work);
                    turn.post(() -> replica.messages.sendChunk(work.to(), chunk));
                });
    }

    private SnapshotChunk read(SnapshotTask.SendChunk work) {
        try {
            SnapshotId id = find(work.position());
            if (id != null && (work.wanted() == null || work.wanted().equals(id))) {
                Payload bytes = store.read(group, id, work.offset(), work.maxBytes());
                return new SnapshotChunk(id, work.offset(), bytes);
            }
        } catch (FileNotFoundException e) {
            LOG.debug("{}: dropped before it was sent", group, e);
        } catch (IOException | RuntimeException e) {
            log.warn(LOG, "{}: the snapshot of {} can't be sent", group, work.position(), e);
        }
        return SnapshotChunk.NONE;
    }

    private @Nullable SnapshotId find(LogPosition position) throws IOException {
        List<SnapshotId> all = store.list(group);
        for (SnapshotId id : all) {
            if (id.position().equals(position)) {
                return id;
            }
        }
        return null;
    }

    @Override
    public void storeChunk(SnapshotTask.StoreChunk work) {
        receive(work.id(), () -> store(work));
    }

    /**
     * Each step is a task of its own, so that other groups' parts have their turn while a large
     * file is proven.
     */
    private void receive(SnapshotId id, Step step) {
        receiveLoop.execute(
                () -> {
                    if (ended) {
                        return; // the group's next replica may be here already
                    }
                    SnapshotEvent news;
                    try {
                        news = step.run();
                    } catch (Throwable e) { // untold, nothing would be fetched any more
                        news = unusable(id, e);
                    }
                    if (news == null) {
                        receive(id, () -> prove(id));
                    } else {
                        SnapshotEvent told = news;
                        turn.post(() -> replica.step(new Event.Snapshots(told)));
                    }
                });
    }

    /** A step of receiving a snapshot. */
    private interface Step {
        /** Returns null when all bytes are here, and not all are proven. */
        @Nullable SnapshotEvent run() throws IOException;
    }

    private @Nullable SnapshotEvent store(SnapshotTask.StoreChunk work) throws IOException {
        store.receive(group, work.id(), work.offset(), work.bytes());
        long stored = work.offset() + work.bytes().size();
        return stored < work.id().bytes() ? new SnapshotEvent.Stored(work.id(), stored) : null;
    }

    private @Nullable SnapshotEvent prove(SnapshotId id) throws IOException {
        SnapshotMeta meta = store.prove(group, id);
        return meta == null ? null : new SnapshotEvent.Received(id, meta);
    }

    private SnapshotEvent unusable(SnapshotId id, Throwable why) {
        if (!(why instanceof DiskFullException)) {
            log.warn(LOG, "{}: what was fetched of snapshot {} is of no use", group, id, why);
            if (why instanceof StorageException named
                    && named.fault().code() == Fault.Code.SNAPSHOT_CORRUPT) {
                return new SnapshotEvent.Damaged(id);
            }
        } else if (!id.equals(withoutRoom)) { // it is fetched again and again
            log.warn(LOG, "{}: no room for snapshot {}: {}", group, id, why.getMessage());
            withoutRoom = id;
        }
        return new SnapshotEvent.Unusable(id);
    }

    @Override
    public void abandon(SnapshotTask.Abandon work) {
        receiveLoop.execute(
                () -> {
                    try {
                        store.abandon(group);
                    } catch (IOException | RuntimeException e) {
                        log.warn(LOG, "{}: a part of a snapshot isn't deleted", group, e);
                    }
                });
    }

    @Override
    public void drop(SnapshotTask.Drop work) {
        // The state machine may be about to restore from it, when another was installed right
        // after.
        applier.afterAll(() -> writeLoop.execute(() -> delete(work.position())));
    }

    /** Once the replica has ended its next life may begin at that snapshot, and drops it itself. */
    private void delete(LogPosition position) {
        if (ended) {
            return;
        }
        try {
            store.delete(group, position);
        } catch (IOException | RuntimeException e) {
            log.warn(LOG, "{}: snapshot {} isn't deleted", group, position, e);
        }
    }
}
