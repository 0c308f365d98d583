package dev.lockstep.raft.runtime.admin;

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
import dev.lockstep.raft.runtime.loop.CoreScheduler;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.monitor.NoLeaderCause;
import dev.lockstep.raft.runtime.request.ReplyCompletion;
import dev.lockstep.raft.spi.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a replica's administrative requests: leadership transfers, membership changes, and waits for
 * a leader or voter. Confined to the core loop.
 */
public final class AdminCoordinator {
    private final CoreScheduler host;
    private final RaftOptions options;
    private final ReplicaId self;
    private final Consumer<Event> core;
    private final PendingTransfers transfers = new PendingTransfers();
    private final BiPredicate<ReplicaId, Message> network;
    private final GroupView view;
    private final PendingChanges changes = new PendingChanges();
    private final ForwardedChanges requested = new ForwardedChanges();
    private final List<Waiter<NodeId>> awaitingLeader = new ArrayList<>();
    private final VoterWaiters awaitingVoter = new VoterWaiters();
    private Role role = Role.FOLLOWER;
    private @Nullable ReplicaId leader;

    /** The round-robin position of the next voter to probe while no leader is known. */
    private int nextProbed;

    /**
     * Creates the coordinator for one replica.
     *
     * @param core delivers an event to the core
     * @param network sends a message and returns whether the transport accepted it
     * @param view supplies the membership, and the cause when there is no leader
     */
    public AdminCoordinator(
            CoreScheduler host,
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

    // ---- requests ----

    public void awaitLeader(Waiter<NodeId> waiter) {
        Waiter.sweep(awaitingLeader, each -> each);
        awaitingLeader.add(waiter);
    }

    public void awaitVoter(NodeId node, Waiter<Configuration> waiter) {
        awaitingVoter.add(node, changes.completedIndex(), view.configuration(), waiter);
    }

    /** Starts a leadership transfer, and completes the waiter by {@code untilNanos}. */
    public void transfer(@Nullable NodeId target, long untilNanos, Waiter<NodeId> waiter) {
        long id = transfers.add(waiter);
        core.accept(new Event.Transfer(id, target));
        // A leader that steps down learns the outcome only when a successor is elected, which may
        // never happen.
        long expiryNanos =
                host.clock().nanoTime() + options.electionTimeout().multipliedBy(2).toNanos();
        at(
                Math.min(expiryNanos, untilNanos),
                () -> transfers.unknown(id, "no successor was seen in time"));
    }

    /**
     * Starts a membership change for a local caller.
     *
     * @param id unique among this replica's changes and proposals
     * @param untilNanos the deadline for completing the waiter
     * @param stopped the fault that halted the replica, or null if it is running
     */
    public void change(
            long id,
            MembershipChange change,
            long untilNanos,
            Waiter<Configuration> waiter,
            @Nullable Fault stopped) {
        changes.add(id, change, waiter);
        if (stopped != null) {
            changes.refused(id, "this replica has stopped: " + stopped);
            return;
        }
        request(id);
        at(untilNanos, () -> changes.abandon(id, deadlinePassed()));
    }

    private String deadlinePassed() {
        String cause = view.noLeaderCause();
        return cause == null ? "the deadline passed" : "the deadline passed (" + cause + ")";
    }

    /**
     * Starts a membership change forwarded by another replica, and replies before that replica's
     * deadline.
     *
     * @param ticket the requester and its request ID
     * @param id unique among this replica's changes and proposals
     */
    public void changeFor(
            Ticket ticket, ReplyCompletion requester, long id, MembershipChange change) {
        if (requested.isKnown(ticket, requester)) {
            return;
        }
        if (role != Role.LEADER) {
            requester.notLeader();
            return;
        }
        changes.add(id, change, requested.add(ticket, requester));
        request(id);
        host.after(
                options.proposalTimeout().multipliedBy(3).dividedBy(4).toNanos(),
                () -> changes.abandon(id, "the deadline passed"));
    }

    /**
     * Submits the change to the local core if this replica is the leader, and otherwise forwards
     * it. If no leader is known, as on a replica that is not yet a member, the voters are tried in
     * turn.
     *
     * <p>Each target is first probed for leadership. A stalled node does not answer the probe, so
     * another can be tried without the risk of making the change twice. Unanswered requests are
     * retried.
     */
    private void request(long id) {
        MembershipChange change = changes.change(id);
        if (change == null) {
            return;
        }
        if (role == Role.LEADER) {
            changes.submittedLocally(id);
            core.accept(new Event.ChangeMembership(id, change));
            return;
        }
        ReplicaId other = leader == null ? nextVoter() : leader;
        if (other != null && changes.awaitsReplyFrom(id, other)) {
            if (send(id, other, new RequestChange(id, change))) {
                changes.resent(id);
            }
        } else {
            boolean unused = send(id, other, new CountCopies(probeId(id), 0));
        }
    }

    /**
     * Converts between a change's ID and its probe's ID. The probe is a {@code CountCopies}
     * request, which succeeds only on a leader. Only probes have negative IDs.
     */
    private static long probeId(long id) {
        return ~id;
    }

    /** Returns whether the transport accepted the message. */
    private boolean send(long id, @Nullable ReplicaId to, Message question) {
        if (to == null || !network.test(to, question)) {
            requestLater(id, "no leader could be reached from " + self.node());
            return false;
        }
        int attempt = changes.startAttempt(id, to);
        host.after(
                options.electionTimeout().toNanos(),
                () -> {
                    if (changes.isUnanswered(id, attempt)) {
                        request(id);
                    }
                });
        return true;
    }

    private @Nullable ReplicaId nextVoter() {
        Configuration known = view.configuration();
        List<ReplicaId> voters = known == null ? List.of() : known.membership().voters();
        ReplicaId next = voters.isEmpty() ? null : voters.get(nextProbed++ % voters.size());
        return self.equals(next) ? null : next;
    }

    private void requestLater(long id, String reason) {
        changes.postponed(id, reason);
        host.after(options.heartbeatInterval().toNanos(), () -> request(id));
    }

    /** Handles the reply and returns true if it belongs to a membership change. */
    public boolean replied(ReplicaId from, ProposalReply reply) {
        if (reply.id() < 0) {
            onProbeReply(from, probeId(reply.id()), reply);
            return true;
        }
        boolean leads = reply.outcome() != ProposalReply.Outcome.NOT_LEADER;
        if (!changes.acceptReply(reply.id(), from, leads ? reply.term() : 0)) {
            return false;
        }
        if (!leads) {
            requestLater(reply.id(), from.node() + " is not the leader");
        } else {
            changes.answered(reply);
        }
        return true;
    }

    private void onProbeReply(ReplicaId from, long id, ProposalReply reply) {
        MembershipChange change = changes.change(id);
        if (change == null || !changes.acceptProbeReply(id, from)) {
            return; // the change has completed, or another node was probed since
        }
        if (reply.outcome() == ProposalReply.Outcome.DONE) {
            if (send(id, from, new RequestChange(id, change))) {
                changes.sent(id, from, reply.term());
            }
        } else {
            requestLater(id, from.node() + " is not the leader");
        }
    }

    private void at(long deadlineNanos, Runnable end) {
        EventLoop.Cancellation unused = host.at(deadlineNanos, end);
    }

    // ---- outcomes ----

    /** Records this replica's role and the leader, which is null if unknown. */
    public void leaderChanged(Role role, @Nullable ReplicaId leader) {
        this.role = role;
        if (this.leader != null && !this.leader.equals(leader)) {
            changes.leadershipLost(this.leader, this.leader + " was no longer the known leader");
        }
        this.leader = leader;
        if (leader == null) {
            return;
        }
        NodeId node = leader.node();
        if (role != Role.LEADER) {
            transfers.succeeded(node);
        }
        awaitingLeader.forEach(waiter -> waiter.succeed(node));
        awaitingLeader.clear();
    }

    public void configurationChanged(Configuration now) {
        awaitingVoter.configurationChanged(now);
    }

    public void transferAborted(Effect.TransferAborted effect) {
        if (effect.wasAsked()) {
            transfers.unknown(effect.id(), effect.reason());
        } else {
            transfers.aborted(
                    effect.id(), NoLeaderCause.append(effect.reason(), view.noLeaderCause()));
        }
    }

    public void changeDone(Effect.ChangeDone effect) {
        changes.done(effect.id(), new Configuration(effect.index(), effect.membership(), true));
    }

    /**
     * Retries a transient rejection until the deadline, and fails the change otherwise. A rejection
     * is transient if, for example, another change is in progress or a joining node has only just
     * started.
     */
    public void changeRefused(Effect.ChangeRefused effect) {
        if (effect.passing()) {
            requestLater(effect.id(), effect.reason());
        } else {
            changes.refused(effect.id(), effect.reason());
        }
    }

    public void leadershipLost() {
        changes.leadershipLost(null, self + " lost its leadership");
    }

    public void failAll(NotDone why) {
        transfers.failAll(why);
        changes.abandonAll(self + " stopped");
        awaitingLeader.forEach(waiter -> waiter.fail(why));
        awaitingLeader.clear();
        awaitingVoter.failAll(why);
    }
}
