package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.apply.CaptureTurns;
import dev.lockstep.raft.runtime.apply.CapturedState;
import dev.lockstep.raft.runtime.apply.StateSnapshots;
import dev.lockstep.raft.runtime.files.CopySpace;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.GroupTasks;
import dev.lockstep.raft.runtime.monitor.GroupLogger;
import dev.lockstep.raft.runtime.strategy.SnapshotStrategy;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.SnapshotWriter;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Takes one snapshot: captures the state on the apply thread, and writes it on a snapshot loop.
 * Ends its turn, and reports the outcome on the core loop.
 */
final class SnapshotWrite {
    private static final Logger LOG = Loggers.of(ReplicaSnapshots.class);

    /** What all snapshots of a replica use. */
    record Context(
            GroupId group,
            SnapshotOwner replica,
            GroupLogger log,
            StateSnapshots applied,
            StoreSync sync,
            StoredSnapshots stored,
            SnapshotMemory memory,
            GroupTasks writeLoop,
            IntConsumer stalled,
            BiConsumer<SnapshotMeta, SnapshotId> taken,
            BiConsumer<SnapshotMeta, Throwable> failed) {}

    private final Context context;
    private final SnapshotStrategy store;
    private final SnapshotMeta meta;
    private final CaptureTurns.Turn turn;

    /** Set for a copy. */
    private final @Nullable CopySpace space;

    SnapshotWrite(
            Context context, SnapshotMeta meta, CaptureTurns.Turn turn, @Nullable CopySpace space) {
        this.context = context;
        this.store = context.applied.strategy();
        this.meta = meta;
        this.turn = turn;
        this.space = space;
    }

    /** Enqueues the capture, after which an action runs on the apply thread. */
    void start(Runnable afterCapture) {
        context.applied.capture(
                meta.byReference(),
                () -> turn.watch(context.stalled),
                state -> {
                    turn.captured(context.writeLoop::isRunning);
                    afterCapture.run();
                    writeLater(state, context.applied.stateBytes());
                },
                cause -> {
                    turn.end();
                    fail(cause);
                });
    }

    private void writeLater(CapturedState state, long stateBytes) {
        GroupTasks loop = context.writeLoop;
        Executor lane = store.isCopy(meta) && store.writesConcurrently() ? loop::executeLong : loop;
        context.memory.writes.charge(state.replicated().size());
        lane.execute(
                () -> {
                    try {
                        write(state, stateBytes);
                    } finally {
                        turn.end();
                    }
                });
    }

    private void write(CapturedState state, long stateBytes) {
        StoreSync sync = context.sync;
        turn.working(() -> 0);
        context.memory.writes.charge(SnapshotMemory.FILE_BYTES);
        try {
            if (sync.isWanted() && (!store.needsSyncToWrite(meta) || sync.sync(meta.position()))) {
                if (store.hasOwnStore()) {
                    measureStore(stateBytes);
                }
                SnapshotId id = publish(state);
                context.log.info(LOG, "{}: snapshot {} is durable", context.group, id);
                context.replica.post(() -> context.taken.accept(meta, id));
            }
        } catch (Throwable e) {
            if (sync.isWanted()) {
                fail(e);
            }
        } finally {
            context.memory.writes.release(
                    (long) SnapshotMemory.FILE_BYTES + state.replicated().size());
            state.close();
        }
    }

    private void fail(Throwable cause) {
        context.applied.failed();
        context.replica.post(() -> context.failed.accept(meta, cause));
    }

    /** Tells the core how much log it may retain, and checks that a copy fits. */
    private void measureStore(long stateBytes) throws IOException {
        long usableBytes = store.usableBytes();
        Event measured =
                new Event.Snapshots(new SnapshotEvent.StoreMeasured(stateBytes, usableBytes));
        context.replica.post(() -> context.replica.step(measured));
        if (space != null) {
            space.checkBefore(store.copyBytes(stateBytes), usableBytes);
        }
    }

    private SnapshotId publish(CapturedState state) throws IOException {
        try {
            return store.write(
                    meta,
                    state.application(),
                    new SnapshotStrategy.Contents() {
                        @Override
                        public SnapshotStore.Content whole() {
                            return whileWanted(state);
                        }

                        @Override
                        public SnapshotStore.Content sessions(LongSupplier progress) {
                            turn.working(progress);
                            return whileWanted(new CapturedState(state.replicated(), null));
                        }
                    });
        } finally {
            if (store.isCopy(meta)) {
                context.stored.copyWritten();
            }
        }
    }

    private SnapshotStore.Content whileWanted(CapturedState state) {
        return new SnapshotStore.Content() {
            @Override
            public void writeTo(SnapshotWriter out) throws IOException {
                turn.working(out::writtenBytes);
                state.writeTo(out, this::isWanted);
            }

            @Override
            public void checkSpace(long writtenBytes, long usableBytes) throws IOException {
                if (space != null && state.application() != null) {
                    space.checkDuring(writtenBytes, usableBytes);
                }
            }

            @Override
            public boolean isWanted() {
                turn.advanced(); // each write of the state machine asks
                return context.sync.isWanted();
            }
        };
    }
}
