package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.RequestPreVote;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogRoom;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.SnapshotTransfer;
import dev.lockstep.raft.runtime.admin.AdminCoordinator;
import dev.lockstep.raft.runtime.admin.Waiter;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.apply.DurableMachineState;
import dev.lockstep.raft.runtime.apply.ProposalGate;
import dev.lockstep.raft.runtime.apply.ProposalMemory;
import dev.lockstep.raft.runtime.apply.ResultPacer;
import dev.lockstep.raft.runtime.apply.SessionExpiry;
import dev.lockstep.raft.runtime.apply.SessionMemory;
import dev.lockstep.raft.runtime.apply.StateHashing;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.GroupTasks;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.runtime.monitor.ClockOffsetWarning;
import dev.lockstep.raft.runtime.monitor.GroupLogger;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.monitor.NoLeaderCause;
import dev.lockstep.raft.runtime.monitor.ReplicaMeter;
import dev.lockstep.raft.runtime.monitor.StatusPublisher;
import dev.lockstep.raft.runtime.request.PendingRead;
import dev.lockstep.raft.runtime.request.Proposal;
import dev.lockstep.raft.runtime.request.Proposals;
import dev.lockstep.raft.runtime.snapshot.BackupRequest;
import dev.lockstep.raft.runtime.snapshot.ReplicaSnapshots;
import dev.lockstep.raft.runtime.snapshot.SnapshotOwner;
import dev.lockstep.raft.runtime.time.LogClockSync;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Drives one core: delivers its events and drains its effects. It creates the parts that do the
 * rest, and gives each the collaborators that it uses. {@link ReplicaRequests} holds proposals and
 * reads, {@link ReplicaAdmin} handles administrative requests, {@link ReplicaMessages} talks to
 * peers, and {@link ReplicaEffects} routes the effects.
 *
 * <p>Every field is paid for by each idle group, so a part asks this class for a collaborator that
 * it rarely needs. Confined to the core loop unless noted.
 */
public final class Replica implements AdminCoordinator.Owner, SnapshotOwner {
    private static final Logger LOG = Loggers.of(Replica.class);

    private final long key;
    private final RaftCore core;
    private final CoreLoop loop;
    private final GroupTurn turn;
    private final LogStore store;
    private final EventLoop readLoop;
    private final Applier applier;
    private final ApplyTracker applyTracker;
    private final GroupHandle handle;
    private final ReplicaAdmin admin;
    private final StatusPublisher publisher;
    private final GroupView view;
    private final ReplicaSnapshots snapshots;
    private final ReplicaWrites writes;
    private final ReplicaRequests requests;
    private final ReplicaMessages messages;
    private final ReplicaEffects effects;
    private final ReplicaMemory memory;
    private final LogClockSync logTime;
    private final ReplicaQuiescence quiescence;
    private final ApplyHandoff handoff;
    private final DeadlineTimer timer;
    private RaftOptions options;
    private long nextBusyReportNanos = Long.MIN_VALUE;

    /** Null if metrics are disabled. */
    private final @Nullable ReplicaMeter meter;

    /** Null until the log time has been far from the wall clock. */
    private @Nullable ClockOffsetWarning clockWarning;

    /** Null until an entry is read from disk. */
    private @Nullable EntryLoader loader;

    /** Null until this replica has led. */
    private @Nullable SessionExpiry sessionExpiry;

    /** Null unless the state machine has a hasher. */
    private @Nullable ComparisonSchedule comparisons;

    /** Null unless this replica leads. */
    private @Nullable CommandScheduler scheduler;

    /** Null until this replica has deferred an append. */
    private @Nullable DeferralTimer deferralTimer;

    /** Null unless this replica is near its share of the log. */
    private @Nullable LogShare logShare;

    private boolean closed;

    // The latest reading of both clocks.
    private long clockNanos;
    private long clockWallMillis;

    /**
     * Whether steps reuse that reading. The tasks of a turn share one, and so do the proposals of a
     * drain. Each was queued before the reading, so no promise to a leader starts too early, and a
     * timer or a stall is at worst noticed at the next reading. Read requests never share one.
     */
    private boolean sharesClocks;

    /** Whether the last step was routine and at this reading, which left no timer due. */
    private boolean followsRoutineStep;

    public Replica(
            GroupId group,
            RaftCore core,
            CoreLoop loop,
            LogStore store,
            EventLoop readLoop,
            GroupTasks snapshotLoop,
            EventLoop receiveLoop,
            StateMachine machine,
            @Nullable DurableMachineState durable,
            GroupHandle handle,
            RaftOptions options,
            RaftListener listener) {
        this.key = group.key();
        this.core = core;
        core.allowSnapshot(false);
        core.readiness().opened(core.last().index());
        this.memory = new ReplicaMemory(core, loop, handle.turn());
        this.loop = loop;
        this.turn = handle.turn();
        this.store = store;
        this.readLoop = readLoop;
        this.options = options;
        this.view = handle.view();
        this.logTime = new LogClockSync(core, loop.clock(), this);
        view.logClock(logTime.clock());
        this.publisher = new StatusPublisher(group, core.self(), view, listener, handle.log());
        this.writes = new ReplicaWrites(group, this, core, loop, turn);
        this.quiescence = new ReplicaQuiescence(this, core, loop, publisher);
        this.timer = new DeadlineTimer(this, turn);
        this.meter =
                loop.metrics() == RaftMetrics.NONE
                        ? null
                        : new ReplicaMeter(group, loop.clock(), loop.metrics());
        ReplySender replies =
                new ReplySender(
                        loop, handle.callbacks().results(), turn, options, core::term, this);
        Proposals proposals =
                new Proposals(
                        options.heartbeatInterval().dividedBy(2),
                        options.electionTimeout(),
                        handle.admission()::retryHint,
                        handle.pendingBytes(),
                        handle::nextId);
        ProposalGate gate =
                new ProposalGate(
                        core,
                        handle.validator(),
                        new ProposalMemory(
                                core, handle.validator(), memory.pinned(), loop.budget()),
                        options,
                        handle.applyQueue().load(),
                        proposals,
                        this::step,
                        replies::to,
                        handle.admission()::queueFull);
        this.applyTracker = new ApplyTracker(this, core, proposals, view);
        this.handoff = new ApplyHandoff();
        this.handle = handle;
        this.applier =
                new Applier(
                        group,
                        handle.log(),
                        machine,
                        durable,
                        handle.applyQueue(),
                        new ResultPacer(handle.applyQueue(), loop.timer, loop.clock()),
                        handle.events(),
                        applyTracker,
                        loop.clock(),
                        loop.metrics());
        StateHasher hasher = machine.stateHasher();
        if (hasher != null) {
            StateHashing hashing =
                    new StateHashing(
                            hasher,
                            applier,
                            snapshotLoop,
                            loop.threadSafeTimer,
                            loop.shared().hashing(),
                            loop.shared().hashTurns(),
                            loop.clock(),
                            handle.log(),
                            applyTracker::hashed);
            applier.hashWith(hashing);
            comparisons = new ComparisonSchedule(core, hashing, this::step, key);
        }
        this.snapshots =
                new ReplicaSnapshots(
                        group,
                        this,
                        handle.log(),
                        applier,
                        store.snapshots(),
                        loop.shared().snapshots(),
                        options,
                        snapshotLoop,
                        receiveLoop,
                        readLoop,
                        listener);
        this.requests = new ReplicaRequests(this, core, handle, proposals, gate, replies);
        this.admin =
                new ReplicaAdmin(
                        this,
                        core,
                        handle,
                        replies,
                        new AdminCoordinator(loop, options, core.self(), this, view));
        this.messages =
                new ReplicaMessages(
                        this,
                        core,
                        loop,
                        requests,
                        snapshots,
                        logTime,
                        new AppendThrottle(core, memory),
                        meter);
        this.effects =
                new ReplicaEffects(
                        this, core, handle, requests, messages, writes, publisher, meter);
    }

    // ---- parts ----

    RaftCore core() {
        return core;
    }

    GroupHandle handle() {
        return handle;
    }

    GroupTurn turn() {
        return turn;
    }

    GroupLogger log() {
        return handle.log();
    }

    ReplicaRequests requests() {
        return requests;
    }

    ReplicaAdmin admin() {
        return admin;
    }

    public ReplicaQuiescence quiescence() {
        return quiescence;
    }

    EntryLoader loader() {
        if (loader == null) {
            loader = new EntryLoader(this, core, handle, store, readLoop);
        }
        return loader;
    }

    // ---- status ----

    long key() {
        return key;
    }

    /** Returns the options that the core has. The handle learns of a change earlier. */
    RaftOptions options() {
        return options;
    }

    /** Returns the leader that the core last announced, or null if none is known. */
    @Nullable ReplicaId leader() {
        return effects.leader();
    }

    /** Returns the fault that halted the replica, or null until it may be reported. */
    @Nullable Fault reportedFault() {
        return effects.reportedFault();
    }

    /** Returns whether the replica must send no more messages. */
    boolean isStopped() {
        return closed || core.fault() != null;
    }

    /** Returns whether pending requests can still complete other than by timing out. */
    boolean canMakeProgress() {
        return core.fault() == null
                && (effects.leader() != null
                        || requests.hasProposalsInFlight()
                        || hasPendingResults());
    }

    /**
     * Returns whether a held or appended proposal, a membership change or a reply to a connected
     * peer is still pending.
     */
    boolean hasPendingResults() {
        return requests.hasPendingResults()
                || applyTracker.hasPendingResults()
                || admin.hasChangeInFlight();
    }

    boolean leads() {
        return effects.role() == Role.LEADER;
    }

    /** Returns whether a leadership transfer or an election is in progress. */
    boolean awaitsSuccessor() {
        return core.isTransferring() || (effects.leader() == null && core.fault() == null);
    }

    /** Tells the listeners that a member has become reachable or unreachable. */
    void reachabilityChanged(NodeId member, boolean reachable) {
        publisher.reachabilityChanged(member, reachable);
    }

    // ---- messages ----

    /** Records a heartbeat that awaits the group's turn. */
    void heartbeatQueued(Heartbeat heartbeat) {
        messages.queued(heartbeat);
    }

    void receive(ReplicaId from, Message message) {
        messages.receive(from, message);
    }

    /** Sends a message during a turn, and returns whether the transport accepted it. */
    boolean send(ReplicaId to, Message message) {
        return messages.send(to, message);
    }

    /** Sends messages that waited for a sync, unless the replica has stopped. */
    void sendDurable(List<Effect.Send> released) {
        messages.sendDurable(released);
    }

    @Override
    public boolean sendSoon(ReplicaId to, Message message) {
        return messages.sendSoon(to, message);
    }

    @Override
    public void sendChunk(ReplicaId to, SnapshotChunk chunk, Message encoded) {
        messages.sendChunk(to, chunk, encoded);
    }

    @Override
    public Map<NodeId, Boolean> connections() {
        return loop.replicas().connections();
    }

    // ---- state machine and snapshots ----

    /** Submits committed entries to the state machine. */
    void apply(List<Entry> entries) {
        @Nullable Proposal[] waiting = applyTracker.submit(entries, effects.role());
        handle.applyQueue().enqueue(applier.batch(entries, waiting));
    }

    /** Queues reads after the entries submitted so far. */
    void query(List<PendingRead<?>> reads) {
        applier.query(reads);
    }

    /** Bounds the results that the state machine's sessions keep. */
    void limitSessions(SessionMemory.Share share, Runnable requestSnapshot) {
        applier.limitSessions(share, requestSnapshot);
    }

    /** Starts or stops the search for idle sessions, which is a leader's job. */
    void expireSessions(boolean leads) {
        if (leads && sessionExpiry == null) {
            sessionExpiry =
                    new SessionExpiry(
                            options,
                            applier,
                            expire -> turn.post(() -> handle.proposeExpiry(this, expire)));
        }
        if (sessionExpiry != null) {
            sessionExpiry.leads(leads, loop.clock().nanoTime());
        }
    }

    /**
     * Starts or stops proposing the state machine's scheduled commands, which is a leader's job.
     */
    void scheduleCommands(boolean leads, long term) {
        if (!leads) {
            scheduler = null;
            applier.followSchedule(null);
        } else if (scheduler == null || scheduler.term() != term) {
            scheduler = new CommandScheduler(this, applier, term);
            applier.followSchedule(scheduler.newReader());
        }
    }

    /** Restores the state machine from the newest snapshot. Called before any event. */
    public void restore(SnapshotMeta snapshot) {
        applyTracker.startAfter(snapshot.position().index());
        core.readiness().restoringAtOpen(true);
        snapshots.restoreAtOpen(
                snapshot,
                () -> {
                    turn.post(() -> core.readiness().restoringAtOpen(false));
                    view.applied(snapshot.position().index());
                });
    }

    @Override
    public void restored(long index) {
        applyTracker.applied(index);
    }

    void runSnapshotTask(SnapshotTask task) {
        if (task instanceof SnapshotTask.Restore restore) {
            applyTracker.submitSnapshot(restore.meta().position().index());
        }
        task.runOn(snapshots);
    }

    /** Returns whether the state machine has been given entries that no snapshot covers. */
    boolean hasStateToSnapshot() {
        return !core.self().isWitness() && core.snapshotIndex() < applyTracker.submittedIndex();
    }

    /**
     * Requests a snapshot of everything applied so far, including batches not yet reported to the
     * core.
     */
    void snapshot(Waiter<Long> waiter) {
        snapshots.request(Math.max(applyTracker.submittedIndex(), core.appliedIndex()), waiter);
        failIfHalted();
    }

    void backup(BackupRequest<?> request) {
        snapshots.backup(request);
    }

    /** Returns the snapshots that this replica is sending or receiving. */
    List<SnapshotTransfer> snapshotTransfers(List<PeerProgress> peers) {
        return messages.snapshotTransfers(peers);
    }

    @Override
    public boolean isDownloading() {
        return core.snapshotDownload() != null;
    }

    // ---- events ----

    @Override
    public void runAfter(Runnable task, long nanos) {
        loop.after(nanos, task);
    }

    void connection(NodeId peer, boolean connected) {
        if (!connected && meter != null) {
            meter.disconnected(peer);
        }
        if (connected && comparisons != null) {
            comparisons.peerConnected();
        }
        step(connected ? new Event.Connected(peer) : new Event.Disconnected(peer));
    }

    void changeOptions(RaftOptions next) {
        options = next;
        admin.changeOptions(next);
        requests.changeOptions(next);
        if (sessionExpiry != null) {
            sessionExpiry.changeOptions(next);
        }
        snapshots.changeOptions(next);
        step(new Event.OptionsChanged(next));
    }

    @Override
    public void post(Runnable task) {
        turn.post(task);
    }

    @Override
    public void fail(Fault fault) {
        step(new Event.Failed(fault));
    }

    /** Reports a change in the log's free space, with the fault if the disk is full. */
    void spaceChanged(LogRoom space, @Nullable Fault diskFull) {
        view.diskFull(diskFull);
        step(new Event.SpaceChanged(space));
    }

    @Override
    public void step(Event event) {
        if (!closed) {
            try {
                long now = nowNanos();
                boolean isRoutine = isRoutine(event);
                if (isRoutine && followsRoutineStep) {
                    core.step(now, clockWallMillis, logTime.clock().millisAt(now), event);
                } else {
                    Role before = core.role();
                    stepWithTimers(now, clockWallMillis, event);
                    followsRoutineStep = isRoutine && core.role() == before;
                }
            } catch (Throwable e) {
                haltOnBug(e);
            }
            quiescence.update();
            turn.schedule();
        }
    }

    /** Returns whether the event is part of every write. */
    private static boolean isRoutine(Event event) {
        if (event instanceof Event.Received received) {
            Message message = received.message();
            return message instanceof ForwardProposal
                    || message instanceof AppendEntries
                    || message instanceof AppendAccepted;
        }
        return event instanceof Event.Propose
                || event instanceof Event.Applied
                || event instanceof Event.Persisted;
    }

    private void stepWithTimers(long now, long wallMillis, Event event) {
        long logMillis = logTime.advance(now, wallMillis);
        if (event instanceof Event.Wake) {
            messages.probePeers(now);
        }
        if (wakeNanos() <= now
                || (event instanceof Event.Received received
                        && received.message() instanceof RequestPreVote)) {
            updateSlowdown(now);
            for (Event.SlowLink link : slowLinks(now)) {
                core.step(now, wallMillis, link);
            }
        }
        if (hostStalled(now)) {
            core.step(now, wallMillis, logMillis, new Event.ProcessPaused());
        }
        core.step(now, wallMillis, logMillis, event);
        // After the event, which may be the response that keeps the leader from stepping down at
        // this heartbeat.
        if (core.role() == Role.LEADER && wakeNanos() <= now) {
            core.step(now, wallMillis, logMillis, Event.HeartbeatDue.INSTANCE);
        }
    }

    /** Returns the time of the current event; see {@link #sharesClocks}. */
    long nowNanos() {
        if (!sharesClocks) {
            readClocks();
            sharesClocks = turn.runsTasks();
        }
        return clockNanos;
    }

    private void updateSlowdown(long now) {
        core.slowdown(loop.replicas().delays().slowdown(core, view.configuration(), now));
    }

    /** Reads both clocks together, or the time between the readings would count as an offset. */
    private void readClocks() {
        followsRoutineStep = false;
        clockNanos = loop.clock().nanoTime();
        clockWallMillis = loop.clock().wallMillis();
    }

    List<Event.SlowLink> slowLinks(long now) {
        return loop.failureDetector()
                .links()
                .slowLinks(loop.replicas().connections().keySet(), now);
    }

    /** Returns whether this host has stalled, so that messages from peers may still be unread. */
    private boolean hostStalled(long now) {
        // Stretched, or a starved follower would take every timer for a pause and never campaign.
        long timeout = core.slowdown() * options.electionTimeout().toNanos() / 2;
        long deadline = core.deadlineNanos();
        return deadline <= now - timeout
                || (loop.timerBarrier().isTransportStalled(now, timeout)
                        && (core.role() == Role.LEADER || deadline <= now));
    }

    /**
     * Halts this group, and no other, after a bug. The core has lost effects, so no later effect
     * may run.
     */
    private void haltOnBug(Throwable bug) {
        JvmErrors.rethrow(bug);
        Fault fault =
                new Fault(
                        Fault.Code.BUG,
                        "group "
                                + handle.group()
                                + " on "
                                + core.self()
                                + " stopped after an internal error: "
                                + Throwables.text(bug)
                                + ". Acknowledged writes are safe. Please report this with the log output.");
        readClocks();
        core.step(clockNanos, clockWallMillis, new Event.Failed(fault));
        log().error(
                        LOG,
                        "Group {} on {} stopped after an internal error",
                        handle.group(),
                        core.self(),
                        bug);
    }

    // ---- end of a turn ----

    /** Offers pending requests to the core and runs the resulting effects. */
    void drain() {
        sharesClocks = false; // first, so that no exception leaves this reading to the next turn
        requests.deliverResults();
        if (closed) {
            return;
        }
        readClocks();
        long now = clockNanos;
        effects.startDrain(now);
        followLogTime(now, clockWallMillis);
        logShare = LogShare.update(logShare, this, store, now);
        messages.resumeAppends();
        memory.beforeDrain();
        reportBusy(now);
        requests.expire(now);
        // A subscriber on a follower's host may wait for any entry.
        core.mayDeferAppends(loop.hasManyWrites(now) && !applier.publishesEvents());
        offerAndRunEffects(now);
        snapshotInTurn();
        if (core.commitIndex() > applyTracker.submittedIndex() || memory.awaitsStateMachine()) {
            applyTracker.awaitSubmitted();
        }
        startBatches(now);
        requests.runReads(applyTracker.submittedIndex());
        updateView();
        long requestDeadline = requests.endDrain(now);
        if (meter != null) {
            meter.committedUpTo(core.commitIndex(), now);
        }
        publisher.runsOnWitness(core.runsOnWitness());
        publishLeadership();
        quiescence.update(); // the core may have halted during the drain
        if (core.slowdown() > 1) {
            updateSlowdown(now); // timers return to normal as soon as the peers do
        }
        arm(requestDeadline);
        armDeferral(now);
        writes.endOfTurn(messages.isThrottling() || memory.awaitsDisk());
        view.noLeaderCause(NoLeaderCause.of(core, view, loop.replicas().connections()));
    }

    ReplicaMemory memory() {
        return memory;
    }

    /** Settles the memory accounts. Called after {@link #drain}, even if that failed. */
    void endTurn() {
        memory.endOfTurn();
    }

    private void startBatches(long now) {
        long queued = applyTracker.submittedIndex();
        // A subscriber may wait for any entry.
        long awaited = applier.publishesEvents() ? queued : applyTracker.awaitedIndex();
        boolean expectsMore = core.commitIndex() < core.lastIndex() && !isStopped();
        long interval = ApplyHandoff.intervalNanos(loop.hasManyTurns(), options.electionTimeout());
        if (handoff.endOfTurn(queued, awaited, expectsMore, interval, now)) {
            handle.applyQueue().start(loop.applyWakeups, now);
        }
    }

    /**
     * Offers the waiting requests, and then runs the core's effects. A failure in either halts the
     * replica, because effects are matched to offered proposals by their order.
     */
    private void offerAndRunEffects(long now) {
        try {
            if (requests.mayOffer(now)) {
                sharesClocks = true;
                try {
                    requests.offerProposals(now);
                } finally {
                    sharesClocks = false;
                }
                requests.offerReads(now);
            }
            if (comparisons != null && core.role() == Role.LEADER) {
                comparisons.drain(now, options);
            }
        } catch (Throwable e) {
            haltOnBug(e);
        }
        runEffects();
    }

    /** Lets the core take a snapshot that is due, once the host has a writer for it. */
    private void snapshotInTurn() {
        if (core.awaitsSnapshotTurn()) {
            if (!snapshots.requestTurn(core.isSnapshotRequested())) {
                return;
            }
            core.allowSnapshot(true);
            runEffects();
            core.allowSnapshot(false);
        }
        snapshots.cancelTurn();
    }

    private void runEffects() {
        try {
            core.drainEffects(effects);
        } catch (Throwable e) {
            haltOnBug(e);
            core.drainEffects(effects); // only the effects of halting remain
        }
    }

    /** Announces leadership only once the state machine has applied all earlier terms' entries. */
    private void publishLeadership() {
        boolean established =
                effects.role() == Role.LEADER && core.termAt(core.appliedIndex()) == core.term();
        publisher.updateLeadership(established ? core.term() : 0);
    }

    private void followLogTime(long now, long wallMillis) {
        long logMillis = logTime.advance(now, wallMillis);
        logTime.askLeaderIfDue(now);
        if (clockWarning == null && ClockOffsetWarning.isExcessive(logMillis - wallMillis)) {
            clockWarning = new ClockOffsetWarning(handle.group(), log());
        }
        if (clockWarning != null) {
            clockWarning.measured(now, logMillis - wallMillis);
        }
        if (scheduler != null) {
            scheduler.drain(now, logMillis);
        }
        if (leads() && sessionExpiry != null) {
            sessionExpiry.drain(now, logMillis, core.appliedIndex());
        }
    }

    private void updateView() {
        view.update(core, requests.unfinishedProposals());
    }

    /** Returns the peers' progress, and updates the view to match. */
    List<PeerProgress> peers() {
        updateView();
        return core.peers(loop.clock().nanoTime());
    }

    /** Keeps a leader whose state machine is merely slow from transferring leadership. */
    private void reportBusy(long now) {
        if (core.role() == Role.LEADER
                && core.appliedIndex() < core.commitIndex()
                && now >= nextBusyReportNanos
                && handle.applyQueue().load().isBusyOrAdvancing(now)) {
            nextBusyReportNanos = now + options.heartbeatInterval().toNanos() / 2;
            step(new Event.Applying());
        }
    }

    /**
     * Returns the core's deadline, rounded down on a leader to a multiple of the heartbeat
     * interval. All leaders then wake the loop once per interval, and their heartbeats to a peer
     * are sent together.
     */
    private long wakeNanos() {
        long deadline = core.deadlineNanos();
        if (core.role() != Role.LEADER || deadline == RaftCore.NO_DEADLINE) {
            return deadline;
        }
        long interval = options.heartbeatInterval().toNanos();
        return Math.floorDiv(deadline, interval) * interval;
    }

    private void arm(long requestDeadlineNanos) {
        long wakeNanos = wakeNanos();
        long deadline = Math.min(wakeNanos, requestDeadlineNanos);
        if (leads() && sessionExpiry != null) {
            deadline = Math.min(deadline, sessionExpiry.deadlineNanos());
        }
        if (comparisons != null && core.role() == Role.LEADER) {
            deadline = Math.min(deadline, comparisons.deadlineNanos());
        }
        if (scheduler != null) {
            deadline = Math.min(deadline, scheduler.deadlineNanos());
        }
        timer.setFor(deadline, leads() && deadline == wakeNanos);
    }

    private void armDeferral(long now) {
        long deadline = core.deferralDeadlineNanos();
        if (deferralTimer == null && deadline != RaftCore.NO_DEADLINE) {
            deferralTimer = new DeferralTimer(this, turn);
        }
        if (deferralTimer != null) {
            deferralTimer.setFor(deadline, now);
        }
    }

    // ---- halting and closing ----

    void failIfHalted() {
        Fault fault = effects.reportedFault();
        if (fault != null) {
            failRequests(fault);
        }
    }

    static NotDone halted(Fault fault) {
        return new NotDone(NotDone.Reason.HALTED, "this replica has stopped: " + fault);
    }

    /**
     * Fails pending requests. Reads on the apply queue still run, unless the state may be wrong.
     */
    void failRequests(Fault fault) {
        NotDone why = halted(fault);
        if (core.isDistrusted()) {
            requests.failReads(why);
        }
        failWaiting(why);
    }

    /** Fails pending requests and detaches the replica, even if an exception occurs. */
    void close() {
        try {
            if (core.fault() != null) { // it may have halted in this turn, and must record why
                core.drainEffects(effects);
            }
            String cause = view.noLeaderCause();
            NotDone why =
                    new NotDone(
                            NotDone.Reason.CLOSED,
                            "group "
                                    + handle.group()
                                    + " was closed on this host; nothing was done"
                                    + (cause == null ? "" : ". It had no leader: " + cause));
            requests.failReads(why);
            failWaiting(why);
            if (leads()) { // no successor took over, so spare the followers an election timeout
                step(new Event.Resign());
                runEffects();
            }
            if (core.fault() == null && core.isFullVoterWithWitnesses()) {
                step(new Event.Closed());
                runEffects();
            }
            publishLeadership();
        } finally {
            closed = true;
            requests.close();
            applier.close();
            timer.cancel();
            loop.replicas().remove(this);
            memory.close();
            loader().close();
            quiescence.unregister();
            snapshots.abandon(new SnapshotTask.Abandon());
        }
    }

    /** Fails all pending requests except the reads on the apply queue. */
    private void failWaiting(NotDone why) {
        handle.events().fail(why);
        admin.failCopyCounts(why);
        requests.failWaiting(why);
        snapshots.failAll(why);
        writes.releaseMemory();
        admin.failWaiting(why);
    }

    /** Stops the state machine's work, because the host has failed. Thread-safe. */
    void abort() {
        applier.abort();
    }

    /** Aborts, and tells the listeners that leadership has ended. */
    void announceAbort() {
        abort();
        publisher.updateLeadership(0);
    }
}
