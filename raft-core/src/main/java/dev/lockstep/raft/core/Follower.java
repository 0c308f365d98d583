package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.HeartbeatReply;
import dev.lockstep.raft.message.InstallPosition;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ReadIndexReply;
import dev.lockstep.raft.message.RequestReadIndex;
import dev.lockstep.raft.message.RequestSleep;
import dev.lockstep.raft.message.Resignation;
import dev.lockstep.raft.message.SleepReply;
import dev.lockstep.raft.message.StateReport;
import dev.lockstep.raft.message.StateVerdict;
import dev.lockstep.raft.message.TimeoutNow;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.StateHash;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Follows the leader, whose entries {@link Acceptance} takes, and campaigns when none is heard. */
final class Follower extends Behaviour {
    private final ElectionTimer timer;
    private final Presence presence;
    private final Acceptance acceptance;

    /** When a hint that the leader is gone is to be followed; null when there is none. */
    private @Nullable ElectionTimer hinted;

    /** Nobody else is about to campaign, but the others may not be ready to answer yet. */
    private boolean founding;

    /** Whether it waits for no leader, since it agreed with it on everything. */
    private boolean asleep;

    Follower(RaftCore core) {
        super(core);
        timer = new ElectionTimer(core);
        presence = new Presence(core);
        acceptance = new Acceptance(core);
    }

    @Override
    Role role() {
        return Role.FOLLOWER;
    }

    @Override
    long deadlineNanos() {
        if (asleep) {
            return RaftCore.NO_DEADLINE;
        }
        long next = Math.min(timer.deadlineNanos(), presence.deadlineNanos());
        next = Math.min(next, core.repair.deadlineNanos());
        return hinted == null ? next : Math.min(next, hinted.deadlineNanos());
    }

    @Override
    void onEnter() {
        Membership membership = core.membership();
        if (!membership.isJoint() && membership.voters().equals(List.of(core.self))) {
            timer.hurry(); // no leader but this server itself can exist
        } else if (core.leader.hasResigned()) {
            timer.restartSoon();
        }
    }

    @Override
    void hurryElection() {
        timer.hurry();
        founding = true;
    }

    @Override
    void onDisconnected(NodeId peer) {
        if (core.hint.disconnected(peer) && core.hint.mayHurry()) {
            hinted = new ElectionTimer(core);
            hinted.postpone(core.hint.activeNanos());
        }
    }

    @Override
    void onConnected(NodeId peer) {
        presence.hurry();
    }

    @Override
    void onDeadline() {
        if (presence.deadlineNanos() <= core.now()) {
            presence.tell();
        }
        if (core.repair.deadlineNanos() <= core.now()) {
            core.repair.ask();
        }
        if (hinted != null && hinted.deadlineNanos() <= core.now()) {
            hinted = null;
            if (core.hint.isActive() && !core.promises.hold() && !core.repair.isNeeded()) {
                core.hint.hurried();
                campaign();
                return;
            }
        }
        if (timer.deadlineNanos() > core.now()) {
            return;
        }
        if (core.promises.hold()) {
            timer.postpone(core.promises.untilNanos());
            return;
        }
        timer.restart();
        campaign();
    }

    @Override
    void onStoodStill() {
        timer.restartSoon();
    }

    private void campaign() {
        if (core.repair.isNeeded()) {
            forgetLeader(); // who is silent has nothing for it
            return; // it could serve nobody with what it can't read
        }
        if (core.configurations.mayCampaign(core.self, core.commits.committed())) {
            core.become(founding ? Candidate.first(core) : Candidate.asking(core));
        } else {
            forgetLeader();
            if (presence.isMember()) {
                presence.tell(); // a learner that nobody feeds may have been removed unawares
            }
        }
    }

    /** Who can't campaign itself mustn't go on asking one that is gone. */
    private void forgetLeader() {
        if (!core.leader.isHeard()) {
            core.leader.forget();
        }
    }

    @Override
    void onVoteGranted() {
        timer.restart();
    }

    @Override
    void onMessage(ReplicaId from, Message message) {
        if (message instanceof AppendEntries append) {
            hear(from);
            acceptance.onAppendEntries(from, append);
        } else if (message instanceof Heartbeat heartbeat) {
            onHeartbeat(from, heartbeat);
        } else if (message instanceof RequestSleep request) {
            onRequestSleep(from, request);
        } else if (message instanceof InstallSnapshot offer) {
            hear(from);
            acceptance.onInstallSnapshot(from, offer);
        } else if (message instanceof InstallPosition offer) {
            hear(from);
            acceptance.onInstallPosition(from, offer.meta());
        } else if (message instanceof ReadIndexReply reply) {
            onReadIndexReply(reply);
        } else if (message instanceof TimeoutNow) {
            // A learner that was asked by mistake stays one, and so does a witness.
            boolean mayLead = core.membership().isVoter(core.self) && !core.self.isWitness();
            if (mayLead && !core.repair.isNeeded()) {
                Candidate.campaignFor(core, true);
            }
        } else if (message instanceof Resignation) {
            if (core.leader.resigns(from)) {
                timer.restartSoon();
            }
        } else if (message instanceof StateVerdict verdict && from.equals(core.leader())) {
            core.states.judged(verdict);
        } else if (message instanceof RequestReadIndex request) {
            super.onRead(new Ticket(from, request.id()), request.byLease());
        } else if (message instanceof ForwardProposal forward) {
            super.onPropose(new Ticket(from, forward.id()), forward.kind(), forward.payload());
        }
    }

    /** A snapshot was installed, which only the leader's log can go on from. */
    void installed(long index) {
        acceptance.installed(index);
    }

    @Override
    void acknowledgeAgain() {
        acceptance.acknowledgeAgain();
    }

    /**
     * A heartbeat names nothing beyond what its sender was told, in this term, to be durable here;
     * and within a term nothing of that is ever dropped.
     */
    private boolean isReverted(long acknowledged) {
        boolean reverted =
                acknowledged > core.log.lastIndex() && core.membership().contains(core.self);
        if (reverted) {
            core.halt(
                    new Fault(
                            Fault.Code.LOG_REVERTED,
                            core.self
                                    + " has acknowledged entries up to "
                                    + acknowledged
                                    + " in term "
                                    + core.term()
                                    + ", and its log ends at "
                                    + core.log.last()
                                    + ": its directory was replaced by an older copy, so votes and entries that it"
                                    + " acknowledged are gone, and it must not act as a voter. Nothing was changed. Start"
                                    + " from the directory that it had last; if that is lost, start from an empty one and"
                                    + " replace the node by a change of the membership."));
        }
        return reverted;
    }

    private void onHeartbeat(ReplicaId from, Heartbeat heartbeat) {
        if (isReverted(heartbeat.commit())) {
            return;
        }
        hear(from);
        if (!from.equals(core.leader())) {
            return; // to promise it anything would only hold up the next one
        }
        core.leader.cutOff(heartbeat.cutOff());
        acceptance.commitTo(heartbeat.commit());
        core.outbox.send(
                from,
                new HeartbeatReply(
                        core.term(),
                        heartbeat.round(),
                        core.promises.give(),
                        core.health.stalledMillis(),
                        core.options.electionPriority()));
    }

    // ---- sleep ----

    /**
     * The leader has committed all of its log. Who agrees with it on everything, and has nothing to
     * do, needs not be told any more that it lives.
     */
    private void onRequestSleep(ReplicaId from, RequestSleep request) {
        if (isReverted(request.last().index())) {
            return;
        }
        hear(from);
        asleep = from.equals(core.leader()) && agrees(request.last());
        core.outbox.send(from, new SleepReply(core.term(), request.attempt(), asleep));
    }

    private boolean agrees(LogPosition last) {
        return core.log.last().equals(last)
                && core.commits.applied() == last.index()
                && core.disk.durableIndex() == last.index()
                && core.disk.termIsDurable()
                && core.health.isIdle()
                && core.snapshots.isIdle()
                && !core.leader.isCutOff()
                && !core.repair.isNeeded()
                && acceptance.hasAcknowledged()
                && presence.isMember();
    }

    @Override
    boolean isAsleep() {
        return asleep;
    }

    /**
     * Its leader is told, since it may sleep and send nothing. One that is gone doesn't hear it;
     * then this replica campaigns when its time has come, as ever.
     */
    @Override
    void onUse(@Nullable ReplicaId by, boolean byClient) {
        ReplicaId leader = core.leader();
        if (asleep && leader != null) {
            asleep = false;
            core.leader.vouch();
            timer.restart();
            if (!leader.equals(by)) {
                core.outbox.send(leader, new SleepReply(core.term(), 0, false));
            }
        }
    }

    /**
     * Not all campaign at once, and who does asks first: whoever hears the leader, or doesn't
     * suspect its host, refuses.
     */
    @Override
    void onSuspected(NodeId host) {
        ReplicaId leader = core.leader();
        if (asleep && leader != null && leader.node().equals(host)) {
            asleep = false;
            core.leader.cutOff(true);
            timer.restartSoon();
        }
    }

    @Override
    boolean awaitsDisk() {
        return false;
    }

    private void hear(ReplicaId from) {
        if (core.leader.heard(from)) {
            timer.restart();
            hinted = null;
        }
    }

    @Override
    void onPropose(Ticket ticket, EntryKind kind, Payload payload) {
        ReplicaId leader = core.leader();
        if (leader == null || ticket.origin() != null) {
            super.onPropose(ticket, kind, payload);
        } else {
            core.outbox.add(
                    new Effect.Forward(
                            leader, new ForwardProposal(core.term(), ticket.id(), kind, payload)));
        }
    }

    @Override
    void onRead(Ticket ticket, boolean byLease) {
        ReplicaId leader = core.leader();
        if (leader == null) {
            super.onRead(ticket, byLease);
        } else {
            core.outbox.send(leader, new RequestReadIndex(core.term(), ticket.id(), byLease));
        }
    }

    private void onReadIndexReply(ReadIndexReply reply) {
        if (!reply.granted()) {
            core.outbox.add(new Effect.ReadRefused(reply.id()));
            return;
        }
        // The index is committed; to know it here saves the read the wait for the next heartbeat.
        acceptance.commitTo(reply.index());
        core.outbox.add(new Effect.ReadReady(reply.id(), reply.index()));
    }

    @Override
    void onStateHash(StateHash hash) {
        ReplicaId leader = core.leader();
        if (leader != null) {
            core.outbox.send(leader, new StateReport(core.term(), hash));
        }
    }

    @Override
    void beforeDrain() {
        acceptance.acknowledge();
    }
}
