package dev.lockstep.raft.runtime;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogRoom;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.StateMachine;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives one core: brings it events, and has {@link ReplicaEffects} carry its effects out. Clients
 * come by {@link ReplicaRequests}, other replicas by {@link ReplicaMessages}; these three use its
 * fields. Everything here runs in the host's loop, but for what says otherwise.
 */
final class Replica {
    private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

    /** So many questions for one read may wait for an answer, where each takes long. */
    private static final int QUESTIONS_PER_READ = 8;

    final GroupId group;
    private final long key;
    final RaftCore core;
    final HostLoop host;
    final GroupTurn turn;
    final EntryLoader loader;
    final Applier applier;
    final Proposals proposals;
    final Applying applying;
    final GroupHandle handle;
    final Reads reads;
    final SessionExpiry sessionExpiry;
    final Administration administration;
    final Copies copies;
    final Answers answers;
    final RaftOptions options;
    final Announcer announcer;
    final PeerListCheck peerList;
    final GroupView view;
    final ReplicaSnapshots snapshots;
    final ReplicaWrites writes;
    final ReplicaRequests requests;
    final ReplicaMessages messages;
    final ReplicaEffects effects;
    private final Sleeper sleeper;
    private final Alarm alarm;
    private final Hearing hearing;
    private long drainNanos;

    /** Null where nothing is measured. */
    final @Nullable ReplicaMeter meter;

    private boolean closed;

    /** What broke this replica while its core doesn't know; null when nothing has. */
    private @Nullable Throwable untoldBug;

    /** Owned by {@link EntryMemory}. */
    private final EntryMemory.Account entryMemory;

    Replica(
            GroupId group,
            RaftCore core,
            HostLoop host,
            LogStore store,
            EventLoop readLoop,
            Executor snapshotLoop,
            EventLoop receiveLoop,
            StateMachine machine,
            @Nullable OwnState own,
            GroupHandle handle,
            RaftOptions options,
            RaftListener listener) {
        this.group = group;
        this.key = group.key();
        this.requests = new ReplicaRequests(this);
        this.messages = new ReplicaMessages(this);
        this.effects = new ReplicaEffects(this);
        this.core = core;
        this.entryMemory = new EntryMemory.Account(core::cachedBytes, core::freeMemory);
        this.host = host;
        this.hearing = host.hearing();
        this.turn = handle.turn();
        this.loader =
                new EntryLoader(
                        group,
                        this,
                        core,
                        store,
                        readLoop,
                        turn,
                        again -> host.after(options.heartbeatInterval().toNanos(), again));
        this.options = options;
        this.view = handle.view();
        this.announcer = new Announcer(group, core.self(), view, listener, handle.log());
        this.peerList = new PeerListCheck(core, handle);
        this.writes = new ReplicaWrites(group, this, core, host, turn);
        this.sleeper = new Sleeper(this, core, host, announcer);
        this.alarm = new Alarm(turn, () -> step(Event.Wake.INSTANCE));
        this.meter =
                host.metrics() == RaftMetrics.NONE
                        ? null
                        : new ReplicaMeter(group, host.clock(), host.metrics());
        this.administration =
                new Administration(
                        host, options, core.self(), this::step, messages::sendSoon, view);
        this.copies = new Copies();
        this.answers = new Answers(host, turn, options, core::term, messages::sendSoon);
        this.proposals =
                new Proposals(
                        options.heartbeatInterval().dividedBy(2),
                        options.electionTimeout(),
                        handle.shedding()::untilHalfHasEnded,
                        handle.pendingBytes(),
                        handle::drawId);
        this.applying =
                new Applying(
                        core,
                        options,
                        proposals,
                        turn,
                        view,
                        index -> step(new Event.Applied(index)));
        this.handle = handle;
        this.reads = new Reads(handle.drawId());
        this.applier =
                new Applier(
                        group,
                        handle.log(),
                        machine,
                        own,
                        handle.applyQueue(),
                        applying::reached,
                        fault -> turn.post(() -> fail(fault)),
                        hash -> turn.post(() -> step(new Event.Hashed(hash))),
                        host.clock(),
                        host.metrics());
        this.sessionExpiry =
                new SessionExpiry(
                        options,
                        applier,
                        expire -> turn.post(() -> handle.proposeExpiry(this, expire)));
        this.snapshots =
                new ReplicaSnapshots(
                        group,
                        this,
                        turn,
                        applier,
                        store.snapshots(),
                        snapshotLoop,
                        receiveLoop,
                        readLoop,
                        listener);
    }

    /** Before anything else: the state machine begins where the newest snapshot ends. */
    void restore(SnapshotMeta snapshot) {
        applying.beginsBehind(snapshot.position().index());
        snapshots.begin(snapshot, () -> view.applied(snapshot.position().index()));
    }

    GroupTurn turn() {
        return turn;
    }

    /** When this replica began to carry out what is at hand. */
    long drainNanos() {
        return drainNanos;
    }

    GroupLog log() {
        return handle.log();
    }

    long key() {
        return key;
    }

    // ---- asked about itself ----

    /** Whether what was asked of it may end by itself, and not only by its deadline. */
    boolean canEndMore() {
        return core.fault() == null
                && (effects.leader() != null || proposals.areUnderWay() || owesAnswers());
    }

    /** Whether anybody, here or elsewhere, waits for what stands in the log to be applied here. */
    boolean owesAnswers() {
        return answers.areUnderWay() || proposals.areAdmitted() || applying.owesAnswers();
    }

    boolean leads() {
        return effects.role() == Role.LEADER;
    }

    /** Whether somebody was asked to lead next, or is being elected. */
    boolean awaitsSuccessor() {
        return core.isTransferring() || (effects.leader() == null && core.fault() == null);
    }

    // ---- events ----

    void connection(NodeId peer, boolean there) {
        if (!there && meter != null) {
            meter.disconnected(peer);
        }
        step(there ? new Event.Connected(peer) : new Event.Disconnected(peer));
    }

    Sleeper sleeper() {
        return sleeper;
    }

    EntryMemory.Account entryMemory() {
        return entryMemory;
    }

    void fail(Fault fault) {
        step(new Event.Failed(fault));
    }

    /** What room this host has from now on, and why so little. */
    void roomChanged(LogRoom room, @Nullable Fault diskFull) {
        view.diskFull(diskFull);
        step(new Event.RoomChanged(room));
    }

    /** In the apply loop: the state machine goes on behind a snapshot. */
    void restored(long index) {
        applying.reached(index);
    }

    /** Whether nothing may leave it any more. */
    boolean isSilenced() {
        return closed || core.fault() != null || untoldBug != null;
    }

    void step(Event event) {
        if (!closed) {
            tellBug();
            try {
                long now = host.clock().nanoTime();
                long wallMillis = host.clock().wallMillis();
                if (stoodStill(now)) {
                    core.step(now, wallMillis, new Event.StoodStill());
                }
                core.step(now, wallMillis, event);
                // Behind it: it may be the answer without which a leader that beats would resign.
                if (core.role() == Role.LEADER && wakeNanos() <= now) {
                    core.step(now, wallMillis, Event.Beat.INSTANCE);
                }
            } catch (Throwable e) {
                broken(e);
            }
            sleeper.look();
            turn.touch();
        }
    }

    /** Whether this host has stood still, so that who is silent may have spoken. */
    private boolean stoodStill(long now) {
        long patience = options.electionTimeout().toNanos() / 2;
        long deadline = core.deadlineNanos();
        return deadline <= now - patience
                || (hearing.isDeaf(now, patience)
                        && (core.role() == Role.LEADER || deadline <= now));
    }

    /**
     * A bug in one group's core, or memory that is short, stops that group; its neighbours live on.
     * The core has lost effects by then, so nothing may be carried out behind them: if it can't
     * even be told, for want of memory again, that is tried before anything else is done.
     */
    private void broken(Throwable bug) {
        untoldBug = bug;
        tellBug();
    }

    private void tellBug() {
        Throwable bug = untoldBug;
        if (bug == null) {
            return;
        }
        Fault fault =
                new Fault(
                        Fault.Code.BUG,
                        "group "
                                + group
                                + " on "
                                + core.self()
                                + " broke one of its own rules: "
                                + Thrown.text(bug)
                                + ". Nothing that it acknowledged is undone. Unless this process"
                                + " lacks memory, please report it with the log.");
        core.step(host.clock().nanoTime(), host.clock().wallMillis(), new Event.Failed(fault));
        untoldBug = null;
        log().error(LOG, "{} on {} broke one of its own rules", group, core.self(), bug);
    }

    // ---- the end of a batch ----

    /** Offers what clients want to the core, and carries out what the core wants. */
    void drain() {
        if (closed) {
            return;
        }
        tellBug();
        long now = host.clock().nanoTime();
        drainNanos = now;
        messages.tellUnsent();
        expire(now);
        sessionExpiry.drain(now, core.timestampMillis(now, host.clock().wallMillis()));
        carryOut(() -> offer(now));
        reads.run(applying.handedIndex(), applier::query);
        updateView();
        handle.shedding().viewIsNew(proposals.refusedBytes(), now);
        if (meter != null) {
            meter.committedUpTo(core.commitIndex(), now);
        }
        announcer.runsOnWitness(core.runsOnWitness());
        tellLeadership();
        sleeper.look(); // it may have stopped while its effects were drained
        arm(now);
        writes.endOfTurn();
        view.noLeaderCause(NoLeaderCause.of(core, view, host.replicas()));
    }

    /**
     * @param before what the core is offered first: its answers come in the same order, so none of
     *     that may be missing
     */
    private void carryOut(Runnable before) {
        try {
            before.run();
            core.drainEffects(effects);
        } catch (Throwable e) {
            broken(e);
            core.drainEffects(effects); // its end, and nothing else
        }
    }

    /** The state machine is to have seen all that was acknowledged before. */
    private void tellLeadership() {
        boolean leadsInEarnest =
                effects.role() == Role.LEADER && core.termAt(core.appliedIndex()) == core.term();
        announcer.leadsIn(leadsInEarnest ? core.term() : 0);
    }

    private void updateView() {
        view.update(core, proposals.unfinished());
    }

    /** What this replica knows of the others, with the view at the same moment. */
    List<PeerProgress> peers() {
        updateView();
        return core.peers(host.clock().nanoTime());
    }

    /** How many members beside this leader durably hold the log up to an index. */
    int copies(long index) {
        return Copies.count(peers(), view.configuration(), index);
    }

    private void expire(long now) {
        proposals.giveUpSilent(now);
        if (proposals.deadlineNanos() <= now) {
            proposals.expire(now, view.noLeaderCause());
        }
        if (!reads.isEmpty() && reads.deadlineNanos() <= now) {
            reads.expire(
                    now,
                    (read, why) -> read.fail(NoLeaderCause.explain(why, view.noLeaderCause())));
        }
    }

    private void offer(long now) {
        if (effects.leader() == null || now < effects.retryNanos()) {
            return;
        }
        proposals.resume(now);
        proposals.offerAll(
                proposal ->
                        step(
                                new Event.Propose(
                                        Ticket.local(proposal.id),
                                        proposal.kind,
                                        proposal.payload())));
        if (effects.role() != Role.LEADER) {
            long patience = options.electionTimeout().toNanos() / 2;
            reads.askAgain(now - patience);
            reads.forget(now - QUESTIONS_PER_READ * patience);
        }
        if (reads.hasFresh()) {
            reads.ask(now, this::step);
        }
    }

    /**
     * When the core wants to be woken, or earlier: all leaders of this host beat at the same
     * moments, so that thousands of them wake it once in an interval, and what they say to one peer
     * leaves together.
     */
    private long wakeNanos() {
        long deadline = core.deadlineNanos();
        if (core.role() != Role.LEADER || deadline == RaftCore.NO_DEADLINE) {
            return deadline;
        }
        long interval = options.heartbeatInterval().toNanos();
        return Math.floorDiv(deadline, interval) * interval;
    }

    private void arm(long now) {
        long deadline = Math.min(wakeNanos(), proposals.deadlineNanos());
        if (!reads.isEmpty()) {
            deadline = Math.min(deadline, reads.deadlineNanos());
        }
        if (reads.isAsking()) {
            deadline = Math.min(deadline, now + options.electionTimeout().toNanos() / 2);
        }
        deadline = Math.min(deadline, Math.max(proposals.silentNanos(), now + 1));
        deadline = Math.min(deadline, sessionExpiry.deadlineNanos());
        boolean isLed = effects.leader() != null;
        if (isLed && proposals.resumeNanos() != Long.MAX_VALUE) {
            deadline = Math.min(deadline, Math.max(proposals.resumeNanos(), effects.retryNanos()));
        }
        if (isLed && (proposals.isWaiting() || reads.hasFresh())) {
            deadline = Math.min(deadline, Math.max(effects.retryNanos(), now + 1));
        }
        alarm.setFor(deadline);
    }

    void endIfStopped() {
        if (core.fault() != null) {
            endFor(core.fault());
        }
    }

    static NotDone halted(Fault fault) {
        return new NotDone(NotDone.Reason.HALTED, "this replica has stopped: " + fault);
    }

    /**
     * What the state machine was asked is answered all the same, unless it would answer wrongly.
     */
    void endFor(Fault fault) {
        NotDone why = halted(fault);
        if (core.isDistrusted()) {
            reads.endAll(read -> read.fail(why));
        }
        end(why);
    }

    /** Ends what waits here and takes part in nothing any more, whatever is thrown meanwhile. */
    void close() {
        try {
            String cause = view.noLeaderCause();
            NotDone why =
                    new NotDone(
                            NotDone.Reason.CLOSED,
                            "group "
                                    + group
                                    + " was closed on this host; nothing was done"
                                    + (cause == null ? "" : ". It had no leader: " + cause));
            reads.endAll(read -> read.fail(why));
            end(why);
            if (leads()) { // nobody took over: the others needn't wait until they miss this one
                carryOut(() -> step(new Event.Resign()));
            }
            tellLeadership();
        } finally {
            closed = true;
            answers.close();
            applier.close();
            alarm.cancel();
            host.replicas().remove(this);
            sleeper.endTrust();
            snapshots.abandon(new SnapshotTask.Abandon());
        }
    }

    /** All but the reads that the state machine was asked. */
    private void end(NotDone why) {
        copies.endAll(why);
        proposals.endAll(why);
        reads.endWaiting(read -> read.fail(why));
        snapshots.endAll(why);
        administration.endAll(why);
    }
}
