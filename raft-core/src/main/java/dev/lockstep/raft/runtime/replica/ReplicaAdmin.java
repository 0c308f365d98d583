package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.message.CheckState;
import dev.lockstep.raft.message.CountCopies;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.message.LogTimeReply;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.RequestChange;
import dev.lockstep.raft.message.Standing;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.admin.AdminCoordinator;
import dev.lockstep.raft.runtime.admin.AdminOwner;
import dev.lockstep.raft.runtime.admin.CopyCountRequests;
import dev.lockstep.raft.runtime.admin.LeaderProbe;
import dev.lockstep.raft.runtime.admin.Waiter;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.apply.StateHashing;
import dev.lockstep.raft.runtime.monitor.NoLeaderCause;
import dev.lockstep.raft.runtime.proposal.MemberReleases;
import dev.lockstep.raft.runtime.request.RefusalCauses;
import dev.lockstep.raft.runtime.request.ReplyCompletion;
import dev.lockstep.raft.runtime.request.ReplyFields;
import dev.lockstep.raft.runtime.turn.AnnouncedRole;
import dev.lockstep.raft.runtime.turn.CoreDriver;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.runtime.turn.ReplicaSender;
import dev.lockstep.raft.runtime.turn.ReplySender;
import dev.lockstep.raft.spi.EventLoop;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles one replica's administrative requests, from this host and from peers: membership changes,
 * leadership transfers and copy counts. Confined to the core loop.
 */
public final class ReplicaAdmin implements AdminOwner {
    private final CoreDriver driver;
    private final AnnouncedRole announced;
    private final ReplicaSender sender;
    private final RaftCore core;
    private final GroupContext context;
    private final ReplySender replies;
    private final AdminCoordinator coordinator;
    private final PeerListCheck peerList;
    private final Consumer<Configuration> reporter;
    private final Applier applier;
    private final MemberReleases releases;

    /** Null until this replica asks a leader for a count. */
    private @Nullable CopyCountRequests copyCounts;

    ReplicaAdmin(
            CoreDriver driver,
            GroupContext context,
            ReplicaSender sender,
            ReplySender replies,
            Consumer<Configuration> reporter,
            Applier applier,
            MemberReleases releases) {
        this.releases = releases;
        this.applier = applier;
        this.reporter = reporter;
        this.driver = driver;
        this.announced = driver.announced();
        this.sender = sender;
        this.core = driver.core();
        this.context = context;
        this.replies = replies;
        this.coordinator =
                new AdminCoordinator(context.coreLoop(), this, context.view(), context.removal());
        this.peerList = new PeerListCheck(core, context);
    }

    @Override
    public RaftOptions options() {
        return driver.options();
    }

    @Override
    public void step(Event event) {
        driver.step(event);
    }

    @Override
    public boolean sendSoon(ReplicaId to, Message message) {
        return sender.sendSoon(to, message);
    }

    @Override
    public Map<NodeId, Boolean> connections() {
        return context.coreLoop().peers().states();
    }

    @Override
    public ReplicaId self() {
        return core.self();
    }

    @Override
    public long nextId() {
        return context.nextId();
    }

    @Override
    public LogPosition last() {
        return core.last();
    }

    @Override
    public long termAt(long index) {
        return core.termAt(index);
    }

    @Override
    public @Nullable ReplicaId nonMemberOn(NodeId node, long sinceNanos) {
        return core.nonMemberOn(node, sinceNanos);
    }

    @Override
    public void report(Configuration configuration) {
        reporter.accept(configuration);
    }

    // ---- requests of this host ----

    /** Completes the waiter when a leader is next known. */
    void awaitLeader(Waiter<NodeId> waiter) {
        coordinator.awaitLeader(waiter);
    }

    public void awaitVoter(NodeId node, Waiter<Configuration> waiter) {
        coordinator.awaitVoter(node, waiter);
        context.turn().schedule(); // fails the waiter if the replica has halted
    }

    /** Returns the possible targets for leader balancing. */
    public List<NodeId> transferTargets() {
        return core.transferTargets();
    }

    public void transfer(@Nullable NodeId target, long untilNanos, Waiter<NodeId> waiter) {
        Fault fault = announced.fault();
        if (fault == null) {
            coordinator.transfer(target, core.role() == Role.LEADER, untilNanos, waiter);
        } else {
            waiter.fail(RefusalCauses.halted(fault));
        }
    }

    public void change(MembershipChange change, long untilNanos, Waiter<Configuration> waiter) {
        coordinator.change(context.nextId(), change, untilNanos, waiter, announced.fault());
    }

    /** Obtains the leader's count of the other members that have persisted the index. */
    public void copies(long index, long untilNanos, Waiter<Integer> waiter) {
        if (announced.leads()) {
            waiter.succeed(countCopies(index));
            return;
        }
        long id = context.nextId();
        ReplicaId leader = announced.leader();
        if (leader == null || !sender.sendSoon(leader, new CountCopies(id, index))) {
            waiter.fail(
                    NoLeaderCause.explain(
                            CopyCountRequests.noResponse(),
                            NoLeaderCause.of(core, context.view(), connections())));
            return;
        }
        copyCounts().add(id, waiter);
        long expiryNanos =
                context.clock().nanoTime() + driver.options().electionTimeout().toNanos();
        EventLoop.Cancellation unused =
                context.coreLoop()
                        .at(Math.min(expiryNanos, untilNanos), () -> copyCounts().expire(id));
    }

    /** Counts the members, excluding this leader and witnesses, that have persisted the index. */
    private int countCopies(long index) {
        core.suspendDeferral(); // the caller may be waiting for every follower
        context.turn().schedule();
        return CopyCountRequests.count(
                core.peers(context.clock().nanoTime()), context.view().configuration(), index);
    }

    private CopyCountRequests copyCounts() {
        if (copyCounts == null) {
            copyCounts = new CopyCountRequests();
        }
        return copyCounts;
    }

    // ---- messages from peers ----

    void onRequestChange(ReplicaId from, RequestChange request) {
        coordinator.changeFor(
                new Ticket(from, request.id()),
                replies.to(from, request.id()),
                context.nextId(),
                request.change());
    }

    void onCountCopies(ReplicaId from, CountCopies count) {
        ReplyCompletion reply = replies.to(from, count.id());
        if (coordinator.askedForRemoval(from, count, reply)) {
            return;
        }
        // A probe precedes a change, to which a closing leader may never respond.
        if (announced.leads() && !(LeaderProbe.isProbe(count.id()) && context.isClosing())) {
            reply.done(count.index(), ReplyFields.encodeCopyCount(countCopies(count.index())));
        } else {
            reply.notLeader();
        }
    }

    void onCheckState(ReplicaId from, CheckState request) {
        ReplyCompletion reply = replies.to(from, request.id());
        if (announced.leads()) {
            reply.done(
                    request.afterIndex(),
                    ReplyFields.encodeStanding(checkState(from, request), request.specific()));
        } else {
            reply.notLeader();
        }
    }

    /** Makes the other full voters ask for their standing again, because replicas differ. */
    void promptStateChecks() {
        Configuration configuration = context.view().configuration();
        if (configuration == null) {
            return;
        }
        for (ReplicaId voter : configuration.membership().voters()) {
            if (!voter.isWitness() && !voter.equals(core.self())) {
                boolean unused = sender.sendSoon(voter, new CheckState(context.nextId(), 0, false));
            }
        }
    }

    /**
     * Returns the standing of a replica that has just opened, and starts the comparison it needs.
     */
    Standing checkState(ReplicaId replica, CheckState request) {
        Standing standing = core.standing(replica, request.afterIndex());
        if (standing == Standing.PENDING) {
            StateHashing hashing = applier.hashing();
            boolean hasParts = hashing != null && hashing.mayHaveParts();
            long lastIndex = core.lastIndex();
            driver.step(new Event.CompareUrgently(request.afterIndex(), hasParts));
            if (request.retry() && core.lastIndex() == lastIndex) {
                // Versions before 0.7 may miss a comparison without parts, because they wait for
                // their budget. Parts come second, because they can exhaust the heap of 0.6.
                boolean mayOmitParts = hasParts && !hasEarlierVersion();
                driver.step(new Event.CompareUrgently(Long.MAX_VALUE, mayOmitParts));
            }
        }
        return standing;
    }

    private boolean hasEarlierVersion() {
        Configuration members = context.view().configuration();
        return members == null
                || members.membership().replicas().stream()
                        .anyMatch(
                                each ->
                                        !each.isWitness()
                                                && releases.lacksUrgentWhole(each.node()));
    }

    /** Handles the reply and returns true if it belongs to an administrative request. */
    boolean onReply(ReplicaId from, ProposalReply reply) {
        return coordinator.replied(from, reply)
                || (copyCounts != null && copyCounts.replied(reply));
    }

    /** Handles the reply and returns true if it belongs to an administrative request. */
    boolean onReply(ReplicaId from, LogTimeReply reply) {
        return coordinator.replied(from, reply);
    }

    void onFoundingState(NodeId from, FoundingState state) {
        peerList.received(from, state);
    }

    // ---- changes of the replica ----

    /** Handles the effect and returns true if it belongs to an administrative request. */
    boolean readReady(Effect.ReadReady effect) {
        return coordinator.readReady(effect);
    }

    void transferAborted(Effect.TransferAborted effect) {
        coordinator.transferAborted(effect);
    }

    void changeDone(Effect.ChangeDone effect) {
        coordinator.changeDone(effect);
    }

    void changeRefused(Effect.ChangeRefused effect) {
        coordinator.changeRefused(effect);
    }

    void configurationChanged(Configuration configuration) {
        coordinator.configurationChanged(configuration);
        peerList.configurationChanged(configuration);
    }

    void leadershipLost() {
        coordinator.leadershipLost();
    }

    void leaderChanged(Role role, @Nullable ReplicaId leader) {
        coordinator.leaderChanged(role, leader);
    }

    boolean hasChangeInFlight() {
        return coordinator.hasChangeInFlight();
    }

    void failCopyCounts(NotDone why) {
        if (copyCounts != null) {
            copyCounts.failAll(why);
        }
    }

    /** Fails the pending changes and transfers, and the waits for a leader or a voter. */
    void failWaiting(NotDone why) {
        coordinator.failAll(why);
    }
}
