package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.applied.AppliedState;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StateHash;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.monitor.GroupLogger;
import dev.lockstep.raft.runtime.request.PendingRead;
import dev.lockstep.raft.runtime.request.Proposal;
import dev.lockstep.raft.runtime.request.ResultReceiver;
import dev.lockstep.raft.runtime.subscription.EventCollector;
import dev.lockstep.raft.runtime.subscription.EventFeed;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.StateMachine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Applies committed entries to the sessions and the state machine. Methods enqueue their work on
 * the group's apply queue, which runs it in submission order on an apply thread.
 */
public final class Applier {
    private static final Logger LOG = Loggers.of(Applier.class);

    /** A durable state machine commits early once this much of results waits for it. */
    private static final long MAX_UNCOMMITTED_RESULT_BYTES = 1 << 20;

    /**
     * After this many fast entries in a batch, as many at a time are timed and released from the
     * pending bytes. Both would otherwise cost more than a fast command does.
     */
    private static final int RUN_ENTRIES = 16;

    /** An entry, or a run, is fast below this time. */
    private static final long FAST_NANOS = 50_000;

    private final GroupId group;
    private final GroupLogger log;
    private final StateMachine machine;

    /** Null unless the state machine is durable. */
    private final @Nullable DurableMachineState durable;

    private final Executor applyQueue;
    private final ResultPacer pacer;
    private final ApplyLoad load;
    private final EventFeed events;
    private final EventCollector collector = new EventCollector();
    private final Listener listener;
    private final Clock clock;
    private final RaftMetrics metrics;
    private final QueryLoops.Share queryThreads;

    /** Null until the first read. */
    private volatile @Nullable QueryRunner queries;

    private AppliedState state = new AppliedState();
    private SessionMemory.@Nullable Share sessionMemory;
    private Runnable requestSnapshot = () -> {};

    /** Null unless the state machine has a hasher. */
    private @Nullable StateHashing hashing;

    /** The commands that have reached the state machine since the clock was last read. */
    private int untimedCommands;

    /** Set after a failure. The state machine is not called again. */
    private volatile boolean stopped;

    private volatile boolean closed;

    private volatile boolean hasSessions;

    /** Null unless the replica leads. */
    private volatile @Nullable ScheduleReader schedule;

    /** The index of the last entry reflected in the state machine. */
    private long appliedIndex;

    /** The index expected next, or 0 after opening or restoring a snapshot. */
    private long nextIndex;

    /** Completions of the current batch, held until the durable state machine commits it. */
    private final List<Runnable> uncommitted;

    private long uncommittedResultBytes;

    /** Receives an applier's outcomes on the apply thread. */
    public interface Listener {
        /** Receives the last index of each batch. */
        void applied(long index);

        /** Receives the fault that stops the applier. */
        void failed(Fault fault);

        /** Receives the state hash at each {@code COMPARE_STATE} entry. */
        void hashed(StateHash hash);
    }

    /**
     * Creates an applier.
     *
     * @param durable null unless the state machine is durable
     */
    public Applier(
            GroupId group,
            GroupLogger log,
            StateMachine machine,
            @Nullable DurableMachineState durable,
            Executor applyQueue,
            QueryLoops.Share queryThreads,
            ResultPacer pacer,
            ApplyLoad load,
            EventFeed events,
            Listener listener,
            Clock clock,
            RaftMetrics metrics) {
        this.group = group;
        this.log = log;
        this.machine = machine;
        this.durable = durable;
        this.uncommitted = durable == null ? List.of() : new ArrayList<>();
        this.appliedIndex = durable == null ? 0 : durable.reached().index();
        this.applyQueue = applyQueue;
        this.pacer = pacer;
        this.load = load;
        this.events = events;
        events.skipTo(appliedIndex);
        this.listener = listener;
        this.clock = clock;
        this.metrics = metrics;
        this.queryThreads = queryThreads;
    }

    /**
     * Bounds the memory of session results. Called before the first entry or snapshot.
     *
     * @param requestSnapshot runs on the apply thread when a durable store holds too many results
     */
    public void limitSessions(SessionMemory.Share share, Runnable requestSnapshot) {
        this.requestSnapshot = requestSnapshot;
        sessionMemory = share;
        state = new AppliedState(share);
    }

    /** Sets what runs the state machine's hasher. Called before the first entry. */
    public void hashWith(StateHashing hashing) {
        this.hashing = hashing;
    }

    /** Returns whether the state machine may still be called. Thread-safe. */
    boolean isRunning() {
        return !stopped && !closed;
    }

    /** Records that the apply queue has started a step that may take seconds. */
    void longStepStarted() {
        load.longStepStarted(clock.nanoTime());
    }

    /** Returns the last index reflected in the state machine. Called on the apply queue. */
    long appliedIndex() {
        return appliedIndex;
    }

    /** Returns the sessions and the log hash. Called on the apply queue. */
    AppliedState state() {
        return state;
    }

    /** Enqueues a read. Thread-safe. */
    public void query(PendingRead read) {
        QueryRunner runner = queries;
        (runner != null ? runner : startQueries()).query(read);
    }

    private synchronized QueryRunner startQueries() {
        QueryRunner runner = queries;
        if (runner == null) {
            runner =
                    new QueryRunner(
                            group, machine, durable, applyQueue, queryThreads, clock, load, this);
            queries = runner;
        }
        return runner;
    }

    /**
     * Returns the task that applies a batch of committed entries, for the apply queue.
     *
     * @param waiting the proposal waiting for each entry, or null where there is none; may be empty
     *     if there is none at all
     */
    public Runnable batch(List<Entry> entries, @Nullable Proposal[] waiting) {
        return new Batch(entries, waiting);
    }

    /** A batch is its own queue node, and passes the commands of its entries to the machine. */
    private final class Batch extends ApplyQueue.Task implements UnaryOperator<Payload> {
        final List<Entry> entries;
        final @Nullable Proposal[] waiting;
        final long submittedNanos = metrics == RaftMetrics.NONE ? 0 : clock.nanoTime();

        /** The position in {@link #entries} of the entry being applied. */
        int current;

        Batch(List<Entry> entries, @Nullable Proposal[] waiting) {
            this.entries = entries;
            this.waiting = waiting;
        }

        @Override
        public void run() {
            if (metrics == RaftMetrics.NONE) {
                applyNow(this, 0);
            } else {
                applyMeasured(this);
            }
        }

        @Override
        public Payload apply(Payload command) {
            return runMachine(entries.get(current), command);
        }
    }

    /** Returns whether the state machine has ever published an event. Thread-safe. */
    public boolean publishesEvents() {
        return collector.hasPublished();
    }

    /** Skips queued batches and snapshot tasks that have not started. Thread-safe. */
    public void close() {
        closed = true;
        pacer.close();
        if (sessionMemory != null) {
            sessionMemory.close();
        }
    }

    /** Also ends the running batch and snapshot, because the host has failed. Thread-safe. */
    public void abort() {
        closed = true;
        stopped = true;
        pacer.close();
    }

    /**
     * Enqueues a capture of the state for a snapshot. Both callbacks run on the apply thread.
     *
     * @param byReference whether to omit the state machine's state, which it stores itself
     * @param failed receives the exception if the capture fails; applying continues
     */
    public void capture(
            boolean byReference, Consumer<CapturedState> then, Consumer<Throwable> failed) {
        applyQueue.execute(
                () -> {
                    if (stopped || closed) {
                        return;
                    }
                    CapturedState captured;
                    load.longStepStarted(clock.nanoTime());
                    load.capturing(true);
                    try {
                        captured =
                                new CapturedState(
                                        state.save(), byReference ? null : machine.snapshot());
                    } catch (Throwable e) {
                        failed.accept(e);
                        return;
                    } finally {
                        load.capturing(false);
                        load.progressed(clock.nanoTime());
                    }
                    events.reportProgress();
                    then.accept(captured);
                });
    }

    /**
     * Enqueues a restore from a durable snapshot.
     *
     * @param then runs on the apply thread if the restore succeeds
     */
    public void restore(SnapshotStore store, SnapshotMeta meta, Runnable then) {
        applyQueue.execute(
                () -> {
                    if (!stopped && !closed) {
                        load.longStepStarted(clock.nanoTime());
                        restoreNow(store, meta, then);
                        load.progressed(clock.nanoTime());
                    }
                });
    }

    /**
     * Syncs a durable state machine on the calling thread, covering at least all batches applied so
     * far. A failure stops the applier.
     */
    public void syncDurableState() throws IOException {
        if (durable != null) {
            try {
                durable.sync();
            } catch (Throwable e) {
                stopped = true;
                throw e;
            }
        }
    }

    /** Returns whether applying has failed, in which case the replica will halt. Thread-safe. */
    public boolean hasStopped() {
        return stopped;
    }

    /** Records that a durable snapshot holds the sessions up to the given index. */
    public void snapshotIsDurable(long index) {
        if (durable != null) {
            applyQueue.execute(() -> durable.snapshotIsDurable(index));
        }
    }

    /** Runs a task on the apply thread after all work enqueued so far. */
    public void afterAll(Runnable then) {
        applyQueue.execute(then);
    }

    private void restoreNow(SnapshotStore store, SnapshotMeta meta, Runnable then) {
        try {
            Fault fault = new SnapshotRestorer(group, machine, durable, state).restore(store, meta);
            if (fault == null) {
                long reached = durable == null ? 0 : durable.reached().index();
                appliedIndex = Math.max(reached, meta.position().index());
                nextIndex = 0;
                events.skipTo(appliedIndex);
                publishSessions();
                then.run();
            } else {
                stopped = true;
                listener.failed(fault);
            }
        } catch (Throwable e) {
            stopFor(e);
        }
    }

    /**
     * Stops after an unexpected exception. If applying continued, the state machine would miss
     * entries and the replica would match batches to the wrong proposals.
     */
    private void stopFor(Throwable cause) {
        stopped = true;
        JvmErrors.rethrow(cause);
        listener.failed(ApplyFaults.internalError(group, cause));
        log.error(LOG, "{}: internal error while applying entries", group, cause);
    }

    private void applyNow(Batch batch, int from) {
        if (closed) {
            return;
        }
        try {
            applyAll(batch, from);
        } catch (Throwable e) {
            stopFor(e);
        }
        if (stopped) {
            failAsUnknown(batch.waiting);
        }
    }

    private void applyAll(Batch batch, int from) {
        List<Entry> entries = batch.entries;
        long first = entries.get(from).index();
        if (nextIndex != 0 && first != nextIndex) {
            throw new IllegalStateException(
                    "received entry " + first + ", but expected entry " + nextIndex);
        }
        nextIndex = entries.get(entries.size() - 1).index() + 1;
        long startNanos = clock.nanoTime();
        int fastEntries = 0;
        int runEnd = -1;
        for (int i = from; i < entries.size() && !stopped; i++) {
            Proposal proposal = batch.waiting.length == 0 ? null : batch.waiting[i];
            boolean pauses =
                    proposal != null
                            && load.resultSize().bytes() > 0
                            && pacer.shouldPause(proposal.completion.receiver());
            if (durable != null
                    && i > from
                    && (pauses || uncommittedResultBytes >= MAX_UNCOMMITTED_RESULT_BYTES)) {
                startNanos = commitMeasured(durable, entries.get(i - 1).position(), startNanos);
            }
            if (stopped) {
                return;
            }
            if (pauses) {
                int next = i;
                nextIndex = entries.get(next).index();
                pacer.pause(() -> applyNow(batch, next));
                return;
            }
            batch.current = i;
            if (i > runEnd && fastEntries >= RUN_ENTRIES && mayStartRun()) {
                runEnd = Math.min(i + RUN_ENTRIES, entries.size()) - 1;
                Proposal.releaseBytes(batch.waiting, i, runEnd + 1);
            }
            int commands = untimedCommands;
            applyEntry(entries.get(i), proposal, batch);
            if (untimedCommands > commands) {
                load.ran();
            }
            if (i >= runEnd) {
                long endNanos = recordCost(startNanos);
                fastEntries = endNanos - startNanos < FAST_NANOS ? fastEntries + 1 : 0;
                startNanos = endNanos;
            }
            load.reached(entries.get(i).index());
            appliedIndex = stopped ? appliedIndex : Math.max(appliedIndex, entries.get(i).index());
        }
        if (durable != null && !stopped) {
            startNanos =
                    commitMeasured(durable, entries.get(entries.size() - 1).position(), startNanos);
        }
        if (!stopped) {
            publishSessions();
            events.applied(appliedIndex);
            Entry last = entries.get(entries.size() - 1);
            listener.applied(last.index());
            ScheduleReader reader = schedule;
            if (reader != null) {
                reader.applied(machine, last.term(), startNanos);
            }
        }
    }

    /** Returns whether neither a commit nor a pause is likely to interrupt a run of entries. */
    private boolean mayStartRun() {
        return durable == null && load.resultSize().bytes() == 0;
    }

    private void publishSessions() {
        hasSessions = state.sessions() > 0;
        if (sessionMemory != null) {
            sessionMemory.update(state.sessionBytes(), state.sessionQuotaBytes());
            if (durable != null && durable.takeSnapshotDue(sessionMemory.noteIntervalBytes())) {
                requestSnapshot.run();
            }
        }
    }

    /** Commits, and returns when that ended. */
    private long commitMeasured(DurableMachineState durable, LogPosition last, long startNanos) {
        load.longStepStarted(startNanos);
        commit(durable, last);
        long endNanos = clock.nanoTime();
        load.committed(endNanos - startNanos);
        load.progressed(endNanos);
        return endNanos;
    }

    /** Records the time of the untimed entries, with their callbacks, and returns the time. */
    private long recordCost(long startNanos) {
        long now = clock.nanoTime();
        if (untimedCommands > 0) {
            load.applied(now - startNanos, untimedCommands, now);
            untimedCommands = 0;
        } else {
            load.progressed(now);
        }
        return now;
    }

    private void applyMeasured(Batch batch) {
        long startNanos = clock.nanoTime();
        applyNow(batch, 0);
        metrics.applied(
                group,
                startNanos - batch.submittedNanos,
                clock.nanoTime() - startNanos,
                batch.entries.size());
    }

    private Payload runMachine(Entry entry, Payload command) {
        if (durable != null && durable.holds(entry.index())) {
            return durable.replayResult(entry);
        }
        untimedCommands++;
        Payload result = orEmpty(collector.apply(machine, commandOf(entry, command)));
        if (durable != null) {
            durable.recordResult(entry, result);
        }
        return result;
    }

    /**
     * Runs a command whose result is not needed, as on a follower. The result does not leave this
     * method, so the JIT compiler can omit its allocation.
     */
    private void runAndDiscard(Entry entry) {
        untimedCommands++;
        int size = orEmpty(collector.apply(machine, commandOf(entry, entry.payload()))).size();
        load.resultSize().record(size);
    }

    private static Command commandOf(Entry entry, Payload payload) {
        // Java 17's escape analysis removes both objects only if the inner one is created first.
        LogPosition position = entry.position();
        long timestampMillis = entry.timestampMillis();
        return new Command(position, timestampMillis, payload);
    }

    /**
     * Treats a null result from the state machine as empty, so that the request still completes.
     */
    private static Payload orEmpty(@Nullable Payload result) {
        return result == null ? Payload.EMPTY : result;
    }

    /**
     * Commits the batch before completing its proposals, so that a later query sees their effects.
     */
    private void commit(DurableMachineState durable, LogPosition last) {
        try {
            durable.commit(last);
        } catch (Throwable e) {
            stopped = true;
            JvmErrors.rethrowOutOfMemory(e);
            log.error(LOG, "{}: the state machine failed to commit up to {}", group, last, e);
            listener.failed(ApplyFaults.notCommitted(group, last, e));
            return;
        }
        collector.flushTo(events);
        uncommitted.forEach(Runnable::run);
        uncommitted.clear();
        uncommittedResultBytes = 0;
    }

    private void applyEntry(
            Entry entry, @Nullable Proposal proposal, UnaryOperator<Payload> machineAtCurrent) {
        Payload result;
        try {
            if (durable != null) {
                durable.clearObsolete();
            }
            if (proposal == null && durable == null && entry.kind() == EntryKind.COMMAND) {
                state.advanceTo(entry);
                runAndDiscard(entry);
                result = null;
            } else {
                result = state.apply(entry, machineAtCurrent);
            }
            // A durable state that is already past this entry cannot supply its hash.
            if (entry.kind() == EntryKind.COMPARE_STATE
                    && (durable == null || !durable.holds(entry.index()))) {
                load.longStepStarted(clock.nanoTime());
                if (hashing != null && entry.payload().size() > 0) {
                    hashing.request();
                } else {
                    listener.hashed(state.hash(machine.stateHash()));
                }
            }
        } catch (Throwable e) {
            stopped = true;
            JvmErrors.rethrowOutOfMemory(e);
            log.error(LOG, "{}: the state machine threw at {}", group, entry.position(), e);
            listener.failed(ApplyFaults.machineThrew(group, entry.position(), e));
            return;
        }
        if (durable == null) {
            collector.flushTo(events);
        }
        if (result != null) {
            load.resultSize().record(result.size());
            // Followers hold the results of session commands too, for the notes.
            if (durable != null
                    && (proposal != null || entry.kind() == EntryKind.SESSION_COMMAND)) {
                uncommittedResultBytes += result.size();
            }
            if (proposal != null) {
                deliver(proposal, entry.index(), result);
            }
        }
    }

    private void deliver(Proposal proposal, long index, Payload result) {
        if (pacer.mustDrop(proposal.completion.receiver(), result.size())) {
            OutcomeUnknown cause = ResultReceiver.dropped(index, result.size());
            if (durable == null) {
                proposal.completion.unknown(cause);
            } else {
                uncommitted.add(() -> proposal.completion.unknown(cause));
            }
        } else if (durable == null) {
            proposal.applied(index, result);
        } else {
            uncommitted.add(() -> proposal.applied(index, result));
        }
    }

    /** Tells {@code then}, on the apply thread, whether the sessions need an expiry entry. */
    void checkIdleSessions(long entryMillis, long idleMillis, Consumer<Boolean> then) {
        applyQueue.execute(
                () -> then.accept(!stopped && state.needsExpiry(entryMillis, idleMillis)));
    }

    /** Sets the reader that follows each batch from now on, or removes it. Thread-safe. */
    public void followSchedule(@Nullable ScheduleReader reader) {
        schedule = reader;
    }

    /** Makes the reader report once the batches enqueued so far are applied. */
    public void readSchedule() {
        ScheduleReader reader = schedule;
        applyQueue.execute(
                () -> {
                    if (reader != null && !stopped && !closed) {
                        reader.refresh(machine);
                    }
                });
    }

    /** Returns whether a session was open after the last applied batch. Thread-safe. */
    boolean hasSessions() {
        return hasSessions;
    }

    private void failAsUnknown(@Nullable Proposal[] waiting) {
        for (Proposal proposal : waiting) {
            if (proposal != null) {
                proposal.completion.unknown(
                        new OutcomeUnknown(
                                "the command is committed, but the state machine of group "
                                        + group
                                        + " has stopped on this replica"));
            }
        }
    }
}
