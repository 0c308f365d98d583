package dev.lockstep.raft.runtime;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.message.CountCopies;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.RequestChange;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.spi.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What operators ask of a replica and wait for: who leads, another leader, other members. In the
 * host's loop only.
 */
final class Administration {
    private final HostLoop host;
    private final RaftOptions options;
    private final ReplicaId self;
    private final Consumer<Event> core;
    private final Transfers transfers = new Transfers();
    private final BiPredicate<ReplicaId, Message> network;
    private final GroupView view;
    private final Changes changes = new Changes();
    private final RequestedChanges requested = new RequestedChanges();
    private final List<Waiter<NodeId>> awaitingLeader = new ArrayList<>();
    private final VoterWaiters awaitingVoter = new VoterWaiters();
    private Role role = Role.FOLLOWER;
    private @Nullable ReplicaId leader;

    /** Which member is asked next who can't tell who leads. */
    private int nextAsked;

    /**
     * @param core takes an event
     * @param network sends a message; returns whether it is on its way
     * @param view supplies the membership, and the cause when there is no leader
     */
    Administration(
            HostLoop host,
            RaftOptions options,
            ReplicaId self,
            Consumer<Event> core,
            BiPredicate<ReplicaId, Message> network,
            GroupView view) {
        this.host = host;
        this.options = options;
        this.self = self;
        this.core = core;
        this.network = network;
        this.view = view;
    }

    // ---- asked ----

    void awaitLeader(Waiter<NodeId> who) {
        Waiter.sweep(awaitingLeader, each -> each);
        awaitingLeader.add(who);
    }

    void awaitVoter(NodeId node, Waiter<Configuration> who) {
        awaitingVoter.add(node, changes.madeIndex(), view.configuration(), who);
    }

    /**
     * @param untilNanos when who asks is told at the latest
     */
    void transfer(@Nullable NodeId target, long untilNanos, Waiter<NodeId> who) {
        long id = transfers.add(who);
        core.accept(new Event.Transfer(id, target));
        // Who has stepped down for a successor learns of it when it leads; it may never.
        long givenUpNanos =
                host.clock().nanoTime() + options.electionTimeout().multipliedBy(2).toNanos();
        at(
                Math.min(givenUpNanos, untilNanos),
                () -> transfers.unknown(id, "no successor was seen in time"));
    }

    /**
     * @param id that no other change or proposal of this host has
     * @param untilNanos when who asks is told at the latest
     * @param stopped why the replica can't be asked any more; null while it can
     */
    void change(
            long id,
            MembershipChange change,
            long untilNanos,
            Waiter<Configuration> who,
            @Nullable Fault stopped) {
        changes.add(id, change, who);
        if (stopped != null) {
            changes.refused(id, "this replica has stopped: " + stopped);
            return;
        }
        request(id);
        at(untilNanos, () -> changes.ended(id, deadlinePassed()));
    }

    private String deadlinePassed() {
        String cause = view.noLeaderCause();
        return cause == null ? "the deadline passed" : "the deadline passed (" + cause + ")";
    }

    /**
     * For another replica, which is told before its own deadline what became of it.
     *
     * @param id that no other change or proposal of this host has
     * @param ticket who asks, and its own number for it
     */
    void changeFor(Ticket ticket, ReplyCompletion asking, long id, MembershipChange change) {
        if (requested.isKnown(ticket, asking)) {
            return;
        }
        if (role != Role.LEADER) {
            asking.notLeader();
            return;
        }
        changes.add(id, change, requested.add(ticket, asking));
        request(id);
        host.after(
                options.proposalTimeout().multipliedBy(3).dividedBy(4).toNanos(),
                () -> changes.ended(id, "the deadline passed"));
    }

    /**
     * Asks for it here, if this replica leads; else the leader, or, where none is known, as where a
     * replica is no member yet, one member after the other. Each is asked first whether it leads:
     * one that stands still doesn't answer, and another may be asked then without the change being
     * made twice. An answer may be lost: then it is asked for again.
     */
    private void request(long id) {
        MembershipChange change = changes.change(id);
        if (change == null) {
            return;
        }
        if (role == Role.LEADER) {
            changes.begins(id);
            core.accept(new Event.ChangeMembership(id, change));
            return;
        }
        ReplicaId other = leader == null ? anyMember() : leader;
        if (other != null && changes.isSilent(id, other)) {
            if (send(id, other, new RequestChange(id, change))) {
                changes.sentAgain(id);
            }
        } else {
            boolean unused = send(id, other, new CountCopies(questionOf(id), 0));
        }
    }

    /** How many copies there are only a leader says. The ids of all else are positive. */
    private static long questionOf(long id) {
        return ~id;
    }

    /** Returns whether it is on its way. */
    private boolean send(long id, @Nullable ReplicaId to, Message question) {
        if (to == null || !network.test(to, question)) {
            requestLater(id, "no leader could be reached from " + self.node());
            return false;
        }
        int tried = changes.awaits(id, to);
        host.after(
                options.electionTimeout().toNanos(),
                () -> {
                    if (changes.isUnanswered(id, tried)) {
                        request(id);
                    }
                });
        return true;
    }

    private @Nullable ReplicaId anyMember() {
        Configuration known = view.configuration();
        List<ReplicaId> voters = known == null ? List.of() : known.membership().voters();
        ReplicaId next = voters.isEmpty() ? null : voters.get(nextAsked++ % voters.size());
        return self.equals(next) ? null : next;
    }

    private void requestLater(long id, String reason) {
        changes.postponed(id, reason);
        host.after(options.heartbeatInterval().toNanos(), () -> request(id));
    }

    /** Whether that was the answer to a change. */
    boolean replied(ReplicaId from, ProposalReply reply) {
        if (reply.id() < 0) {
            saidWhetherItLeads(from, questionOf(reply.id()), reply);
            return true;
        }
        boolean leads = reply.outcome() != ProposalReply.Outcome.NOT_LEADER;
        if (!changes.answers(reply.id(), from, leads ? reply.term() : 0)) {
            return false;
        }
        if (!leads) {
            requestLater(reply.id(), from.node() + " doesn't lead");
        } else {
            changes.answered(reply);
        }
        return true;
    }

    private void saidWhetherItLeads(ReplicaId from, long id, ProposalReply reply) {
        MembershipChange change = changes.change(id);
        if (change == null || !changes.saysWhetherItLeads(id, from)) {
            return; // it has ended, or somebody else was asked meanwhile
        }
        if (reply.outcome() == ProposalReply.Outcome.DONE) {
            if (send(id, from, new RequestChange(id, change))) {
                changes.sent(id, from, reply.term());
            }
        } else {
            requestLater(id, from.node() + " doesn't lead");
        }
    }

    private void at(long deadlineNanos, Runnable end) {
        EventLoop.Cancellation unused = host.at(deadlineNanos, end);
    }

    // ---- answered ----

    /**
     * @param role the part of this replica
     * @param leader null while none is known
     */
    void leaderIs(Role role, @Nullable ReplicaId leader) {
        this.role = role;
        if (this.leader != null && !this.leader.equals(leader)) {
            changes.leadershipLost(this.leader, this.leader + " was no longer known to lead");
        }
        this.leader = leader;
        if (leader == null) {
            return;
        }
        NodeId node = leader.node();
        if (role != Role.LEADER) {
            transfers.succeeded(node);
        }
        awaitingLeader.forEach(who -> who.succeed(node));
        awaitingLeader.clear();
    }

    void configurationIs(Configuration now) {
        awaitingVoter.configurationIs(now);
    }

    void transferAborted(Effect.TransferAborted effect) {
        if (effect.wasAsked()) {
            transfers.unknown(effect.id(), effect.reason());
        } else {
            transfers.aborted(
                    effect.id(), NoLeaderCause.append(effect.reason(), view.noLeaderCause()));
        }
    }

    void changeDone(Effect.ChangeDone effect) {
        changes.done(effect.id(), new Configuration(effect.index(), effect.membership(), true));
    }

    /**
     * What may be taken soon, since another change is under way or a node that joins has only just
     * come up, is asked for again until its deadline.
     */
    void changeRefused(Effect.ChangeRefused effect) {
        if (effect.passing()) {
            requestLater(effect.id(), effect.reason());
        } else {
            changes.refused(effect.id(), effect.reason());
        }
    }

    void leadershipLost() {
        changes.leadershipLost(null, self + " lost its leadership");
    }

    void endAll(NotDone why) {
        transfers.endAll(why);
        changes.allEnded(self + " stopped");
        awaitingLeader.forEach(who -> who.fail(why));
        awaitingLeader.clear();
        awaitingVoter.endAll(why);
    }
}
