package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.apply.CaptureTurns;
import dev.lockstep.raft.runtime.apply.CapturedState;
import dev.lockstep.raft.runtime.apply.StateSnapshots;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.GroupTasks;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.runtime.monitor.GroupLogger;
import dev.lockstep.raft.spi.SnapshotStore;
import java.util.function.LongFunction;
import org.slf4j.Logger;

/**
 * Stores the state of a replica that has halted for divergence, because a replay of its log may not
 * reproduce it. The fault does not wait for this, and a failure is only logged. It takes a turn
 * like a snapshot, since one cause can halt all groups of a host. Called on the core loop.
 */
final class DivergedStateWriter {
    private static final Logger LOG = Loggers.of(DivergedStateWriter.class);

    private final GroupId group;
    private final GroupLogger log;
    private final StateSnapshots applied;
    private final SnapshotStore store;
    private final SnapshotMemory memory;
    private final GroupTasks writeLoop;
    private final LongFunction<SnapshotMeta> metaAt;
    private final CaptureTurns.Turn turn;
    private boolean awaitsTurn = true;
    private volatile boolean isDone;

    DivergedStateWriter(
            GroupId group,
            SnapshotOwner replica,
            GroupLogger log,
            StateSnapshots applied,
            SnapshotStore store,
            SnapshotMemory memory,
            GroupTasks writeLoop,
            LongFunction<SnapshotMeta> metaAt) {
        this.group = group;
        this.log = log;
        this.applied = applied;
        this.store = store;
        this.memory = memory;
        this.writeLoop = writeLoop;
        this.metaAt = metaAt;
        this.turn = memory.captures().newTurn(group, () -> replica.post(this::start));
    }

    void start() {
        if (awaitsTurn && turn.request(true)) {
            awaitsTurn = false;
            applied.captureLast(
                    this::captured,
                    cause -> {
                        end();
                        warn(Throwables.text(cause));
                    });
        }
    }

    boolean isDone() {
        return isDone;
    }

    /** Gives up, unless the work has started. */
    void close() {
        if (awaitsTurn) {
            awaitsTurn = false;
            end();
            warn("the group was closed while other groups' states were being written");
        }
    }

    private void captured(CapturedState state, long index) {
        turn.captured(writeLoop::isRunning);
        writeLoop.execute(() -> write(state, index));
    }

    private void write(CapturedState state, long index) {
        long bytes = (long) SnapshotMemory.FILE_BYTES + state.replicated().size();
        turn.working(() -> 0);
        memory.writes.charge(bytes);
        try {
            store.keepDiverged(
                    group,
                    metaAt.apply(index),
                    out -> {
                        turn.working(out::writtenBytes);
                        state.writeTo(out);
                    });
            log.warn(
                    LOG,
                    "{}: the diverged state at index {} is kept. To see what differs,"
                            + " stop this host before you repair the replica, and run"
                            + " Replay.firstDifference on a copy of its directory"
                            + " (docs/guides/replay.md)",
                    group,
                    index);
        } catch (Throwable e) { // as for a snapshot, the work is discarded whole
            warn(Throwables.text(e));
        } finally {
            memory.writes.release(bytes);
            end();
            state.close();
        }
    }

    private void end() {
        turn.end();
        isDone = true;
    }

    private void warn(String cause) {
        log.warn(
                LOG,
                "{}: the diverged state could not be kept, so Replay may not find what"
                        + " differs. The log is intact. Cause: {}",
                group,
                cause);
    }
}
