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

/**
 * Follows the leader, passes its entries to {@link Acceptance}, and campaigns when it falls silent.
 */
final class Follower extends Behaviour {
    private final ElectionTimer timer;
    private final Presence presence;
    private final Acceptance acceptance;

    /**
     * The timer for an early campaign after the connection to the leader broke, or null.
     */
    private @Nullable ElectionTimer hinted;

    /**
     * Whether this replica starts the group's first election, for which others may not be ready.
     */
    private boolean founding;

    /**
     * Whether this replica is quiescent and expects no heartbeats.
     */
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
            timer.hurry(); // the sole voter has no other leader to wait for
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
            forgetLeader(); // a silent leader cannot help with the repair
            return; // a leader could not replicate entries that it cannot read
        }
        if (core.configurations.mayCampaign(core.self, core.commits.committed())) {
            core.become(founding ? Candidate.first(core) : Candidate.asking(core));
        } else {
            forgetLeader();
            if (presence.isMember()) {
                presence.tell(); // an unserved learner may have been removed
            }
        }
    }

    /**
     * A replica that cannot campaign must still stop sending requests to a dead leader.
     */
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
            // Learners and witnesses ignore the request.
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

    void installed(long index) {
        acceptance.installed(index);
    }

    @Override
    void acknowledgeAgain() {
        acceptance.acknowledgeAgain();
    }

    /**
     * Halts if the log has lost acknowledged entries. A heartbeat names only indexes that this replica acknowledged as durable in this term, and those are never truncated within the term.
     */
    private boolean isReverted(long acknowledged) {
        boolean reverted =
                acknowledged > core.log.lastIndex() && core.membership().contains(core.self);
        if (reverted) {
            core.halt(
                    new Fault(
                            Fault.Code.LOG_REVERTED,
                            core.self + " has acknowledged entries up to " + acknowledged + " in term " + core.term() + ", but its log ends at " + core.log.last() + ": its directory was replaced by an older copy. " + "Acknowledged votes and entries are missing, so it must " + "not vote. Nothing was changed. Restart with the most " + "recent directory. If that is lost, start with an empty " + "one and replace the node through a membership change."));
        }
        return reverted;
    }

    private void onHeartbeat(ReplicaId from, Heartbeat heartbeat) {
        if (isReverted(heartbeat.commit())) {
            return;
        }
        hear(from);
        if (!from.equals(core.leader())) {
            return; // a promise to a resigned leader would only delay the election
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

    // ---- quiescence ----

    /**
     * Quiesces if this replica is idle and has persisted and applied the leader's whole log.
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
     * Wakes and notifies the leader, which may be quiescent. If the leader is down, the election timer expires as usual.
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
     * Wakes if the leader's host is suspected. The timer is random, and the pre-vote is refused by replicas that hear the leader or do not suspect its host.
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
        // The read index is committed; adopting it avoids waiting for the next heartbeat.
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
