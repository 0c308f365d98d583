package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.queue.ApplyLoad;
import dev.lockstep.raft.runtime.queue.ApplyQueue;
import dev.lockstep.raft.runtime.strategy.SnapshotStrategy;
import dev.lockstep.raft.runtime.subscription.EventFeed;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.StoreFullException;
import dev.lockstep.raft.spi.StoreReport;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Captures a replica's applied state for a snapshot, and restores it from one. Both run on the
 * apply queue, between two batches. Thread-safe.
 */
public final class StateSnapshots {
    /** A shorter replay is not worth a snapshot. It is the default deadline of a call. */
    private static final long MIN_REPLAY_NANOS = 10_000_000_000L;

    /** Keeps the snapshots that shorten a replay to 5% of the time that commands take. */
    private static final int REPLAY_FACTOR = 20;

    private final GroupId group;
    private final StateMachine machine;
    private final SnapshotStrategy strategy;
    private final @Nullable DurableMachineState durable;
    private final ApplyQueue queue;
    private final EventFeed events;
    private final Clock clock;
    private final Applier applier;
    private boolean syncFailed;

    /** The total cost of commands that makes a snapshot due. */
    private volatile long dueNanos;

    /** How long the latest snapshot or restore took. */
    private volatile long costNanos;

    private volatile long capturedNanos;

    StateSnapshots(
            GroupId group,
            StateMachine machine,
            SnapshotStrategy strategy,
            @Nullable DurableMachineState durable,
            ApplyQueue queue,
            EventFeed events,
            Clock clock,
            Applier applier) {
        this.group = group;
        this.machine = machine;
        this.strategy = strategy;
        this.durable = durable;
        this.queue = queue;
        this.events = events;
        this.clock = clock;
        this.applier = applier;
        restartReplayTime();
    }

    /** Returns true once, when a replay would take much longer than a snapshot or a restore. */
    public boolean takeSlowReplay() {
        boolean isSlow = durable == null && queue.load().spentNanos() > dueNanos;
        if (isSlow) {
            restartReplayTime();
        }
        return isSlow;
    }

    private void restartReplayTime() {
        dueNanos =
                queue.load().spentNanos() + Math.max(MIN_REPLAY_NANOS, REPLAY_FACTOR * costNanos);
    }

    private void measure(long startNanos) {
        costNanos = clock.nanoTime() - startNanos;
        restartReplayTime();
    }

    /**
     * Enqueues a capture of the state. The callbacks run on the apply thread.
     *
     * @param byReference whether to omit the state machine's state, which it stores itself
     * @param started runs when the capture has left the queue
     * @param failed receives the exception if the capture fails; applying continues
     */
    public void capture(
            boolean byReference,
            Runnable started,
            Consumer<CapturedState> then,
            Consumer<Throwable> failed) {
        queue.execute(
                () -> {
                    if (applier.isRunning()) {
                        started.run();
                        captureNow(byReference, then, failed);
                    }
                });
    }

    /**
     * Enqueues a capture of a halted replica's state, which runs even if the replica closes first.
     * One of the callbacks runs, on the apply thread.
     *
     * @param then receives the state and its index
     */
    public void captureLast(ObjLongConsumer<CapturedState> then, Consumer<Throwable> failed) {
        queue.execute(
                () -> {
                    if (applier.hasStopped()) {
                        failed.accept(new IllegalStateException("the state machine has failed"));
                    } else {
                        captureNow(
                                false, state -> then.accept(state, applier.appliedIndex()), failed);
                    }
                });
    }

    public SnapshotStrategy strategy() {
        return strategy;
    }

    /** Returns whether the state machine has failed. */
    public boolean hasStopped() {
        return applier.hasStopped();
    }

    /** Returns a durable state's estimate of its size, or 0. Called on the apply thread. */
    public long stateBytes() {
        try {
            return machine instanceof DurableStateMachine store
                    ? Math.max(0, store.stateBytes().orElse(0))
                    : 0;
        } catch (Throwable e) {
            JvmErrors.rethrowOutOfMemory(e);
            Loggers.of(StateSnapshots.class)
                    .warn("{}: stateBytes failed; the size counts as unknown", group, e);
            return 0;
        }
    }

    /**
     * Enqueues a capture whose files a download may reuse. The callback gets null if there is none.
     */
    public void captureForReuse(Consumer<@Nullable SnapshotSource> then) {
        queue.execute(
                () -> {
                    if (durable == null || durable.isObsolete() || !applier.isRunning()) {
                        then.accept(null);
                    } else {
                        captureNow(
                                false,
                                state -> then.accept(state.application()),
                                cause -> then.accept(null));
                    }
                });
    }

    /** Runs an action on the apply thread, if the state has reached an index by then. */
    public void ifApplied(long index, Runnable action) {
        queue.execute(
                () -> {
                    if (applier.isRunning() && applier.appliedIndex() >= index) {
                        action.run();
                    }
                });
    }

    private void captureNow(
            boolean byReference, Consumer<CapturedState> then, Consumer<Throwable> failed) {
        ApplyLoad load = queue.load();
        capturedNanos = clock.nanoTime();
        dueNanos = Long.MAX_VALUE; // until it is known what this snapshot costs
        load.longStepStarted(capturedNanos);
        load.capturing(true);
        CapturedState captured;
        try {
            captured =
                    new CapturedState(
                            applier.state().save(), byReference ? null : strategy.capture());
        } catch (Throwable e) {
            failed.accept(e);
            return;
        } finally {
            load.capturing(false);
            load.progressed(clock.nanoTime());
        }
        events.reportProgress();
        then.accept(captured);
    }

    /**
     * Enqueues a restore from a durable snapshot. A failure stops the applier.
     *
     * @param then runs on the apply thread if the restore succeeds
     */
    public void restore(SnapshotMeta meta, Runnable then) {
        queue.execute(
                new ApplyQueue.Task() {
                    private boolean waitsForSpace;

                    @Override
                    public void run() {
                        waitsForSpace = false;
                        waitsForSpace = !restoreNow(meta, then);
                    }

                    @Override
                    protected boolean hasMoreSteps() {
                        return waitsForSpace;
                    }
                });
    }

    /** Enqueues the check of a durable store that has no snapshot. A failure stops the applier. */
    public void checkStore() {
        queue.execute(
                () -> {
                    if (durable != null && applier.isRunning()) {
                        queue.load().longStepStarted(clock.nanoTime());
                        Fault fault = durable.checkData(group, applier.longCalls(), false);
                        if (fault != null) {
                            stop(fault);
                        }
                        queue.load().progressed(clock.nanoTime());
                    }
                });
    }

    private void stop(Fault fault) {
        if (applier.longCalls().isCancelled()) {
            applier.stop(); // as after a crash, the next replica starts over
        } else {
            applier.stop(fault);
        }
    }

    /** Returns false if the queue has paused, because the store is full. */
    private boolean restoreNow(SnapshotMeta meta, Runnable then) {
        if (!applier.isRunning()) {
            return true;
        }
        long startNanos = clock.nanoTime();
        queue.load().longStepStarted(startNanos);
        try {
            SnapshotRestorer restorer =
                    new SnapshotRestorer(
                            group, strategy, durable, applier.state(), applier.longCalls());
            Fault fault = restorer.restore(meta);
            StoreFullException refusal = restorer.refusal();
            StoreCondition store = applier.store();
            if (refusal != null) {
                Objects.requireNonNull(store).waitForSpace(refusal, clock.nanoTime() - startNanos);
                return false;
            }
            if (fault == null) {
                if (store != null) {
                    store.written();
                    StoreReport unused = store.report();
                }
                applier.restored(meta.position().index());
                measure(startNanos);
                then.run();
            } else {
                stop(fault);
            }
        } catch (Throwable e) {
            applier.stopAfterInternalError(e);
        }
        queue.load().progressed(clock.nanoTime());
        return true;
    }

    /**
     * Syncs a durable state machine on the calling thread, covering at least all batches applied so
     * far. A failure stops the applier, and the caller reports it.
     *
     * @return the time that the sync took, in nanoseconds
     * @throws StoreFullException if the store has no space; the applier continues
     */
    public synchronized long syncDurableState() throws IOException {
        // A checkpoint and a snapshot by reference sync from different threads.
        if (syncFailed) {
            throw new IOException("an earlier sync of the store has failed");
        }
        long startNanos = clock.nanoTime();
        if (durable != null) {
            try {
                durable.sync();
                synced(null);
            } catch (StoreFullException e) {
                synced(e);
                throw e;
            } catch (Throwable e) {
                syncFailed = true;
                applier.stop();
                throw e;
            }
        }
        return clock.nanoTime() - startNanos;
    }

    private void synced(@Nullable StoreFullException refusal) {
        StoreCondition store = applier.store();
        if (store != null) {
            store.synced(refusal);
        }
    }

    /** Returns the fault for a failed sync. */
    public Fault notSynced(@Nullable LogPosition position, Throwable cause) {
        return applier.explain(ApplyFaults.notSynced(group, position, cause), cause);
    }

    /** Looks for corruption after a snapshot has failed. */
    public void failed() {
        measure(capturedNanos);
        applier.readFailed();
    }

    /** Records that a durable snapshot holds the sessions up to the given index. */
    public void snapshotIsDurable(long index) {
        measure(capturedNanos);
        if (durable != null) {
            queue.execute(() -> durable.snapshotIsDurable(index));
        }
    }
}
