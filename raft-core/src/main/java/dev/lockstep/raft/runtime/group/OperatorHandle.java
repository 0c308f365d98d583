package dev.lockstep.raft.runtime.group;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.model.SnapshotTransfer;
import dev.lockstep.raft.runtime.admin.Waiter;
import dev.lockstep.raft.runtime.backup.BackupStream;
import dev.lockstep.raft.runtime.backup.SpaceGuard;
import dev.lockstep.raft.runtime.proposal.AdmissionControl;
import dev.lockstep.raft.runtime.replica.Replica;
import dev.lockstep.raft.runtime.request.PendingCall;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.spi.HostIdentity;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The entry point for a replica's administrative requests: reports, leadership transfers,
 * membership changes and snapshots. Thread-safe.
 */
public final class OperatorHandle {

    private final GroupContext group;
    private final GroupLifecycle lifecycle;
    private final AdmissionControl admission;
    private final AtomicInteger waiters = new AtomicInteger();

    /** Keeps a caller that polls from filling the mailbox. */
    private volatile boolean isComparisonQueued;

    OperatorHandle(GroupContext group, GroupLifecycle lifecycle, AdmissionControl admission) {
        this.group = group;
        this.lifecycle = lifecycle;
        this.admission = admission;
    }

    /**
     * Reports the replication progress of this replica's peers.
     *
     * @param mapper builds the result on the core loop, while the view is consistent with the list
     */
    public <T> CompletableFuture<T> report(
            BiFunction<List<PeerProgress>, List<SnapshotTransfer>, T> mapper) {
        return submit(
                true,
                (open, waiter) -> {
                    List<PeerProgress> peers = open.peers();
                    waiter.succeed(mapper.apply(peers, open.snapshotTransfers(peers)));
                });
    }

    /** Counts the members, excluding the leader and witnesses, that have persisted the index. */
    public CompletableFuture<Integer> copies(long index) {
        long untilNanos = group.deadlineNanos();
        return submit(true, (open, waiter) -> open.admin().copies(index, untilNanos, waiter));
    }

    public CompletableFuture<NodeId> awaitLeader() {
        return submit(false, (open, waiter) -> open.reads().awaitLeader(waiter));
    }

    public CompletableFuture<Configuration> awaitVoter(NodeId node) {
        return submit(false, (open, waiter) -> open.admin().awaitVoter(node, waiter));
    }

    /**
     * Transfers leadership to a voter, or to the best one if the target is null. Fails if this
     * replica is not the leader.
     */
    public CompletableFuture<NodeId> transferLeadership(@Nullable NodeId target) {
        long untilNanos = group.deadlineNanos();
        return submit(
                quorumCall(),
                true,
                (open, waiter) -> open.admin().transfer(target, untilNanos, waiter));
    }

    /** Makes a voter the leader, forwarding the request if necessary. */
    public CompletableFuture<NodeId> ensureLeader(NodeId target) {
        long untilNanos = group.deadlineNanos();
        return submit(
                quorumCall(),
                true,
                (open, waiter) -> open.admin().ensureLeader(target, untilNanos, waiter));
    }

    /** Transfers leadership only if the peer can take over at once and the membership is stable. */
    public CompletableFuture<NodeId> transferIfEligible(NodeId peer) {
        long untilNanos = group.deadlineNanos();
        return submit(
                newCall(),
                true,
                (open, waiter) -> {
                    if (open.core().transferTargets().contains(peer)) {
                        open.core().controls().expectLeader(peer);
                        open.admin().transfer(peer, untilNanos, waiter);
                    } else {
                        waiter.fail(
                                NotDone.refusedForNow(
                                        "leadership of group "
                                                + group.group()
                                                + " was not transferred to "
                                                + peer
                                                + ": this host is no longer the leader, the "
                                                + "membership is changing, or "
                                                + peer
                                                + " is lagging"));
                    }
                });
    }

    /**
     * Returns the possible targets for leader balancing, or none if this replica is not the leader.
     */
    public CompletableFuture<List<NodeId>> transferTargets() {
        // The completion loop runs no application code.
        Waiter<List<NodeId>> waiter = new Waiter<>(group.callbacks().completionLoop());
        lifecycle.submit(true, open -> waiter.succeed(open.core().transferTargets()), waiter::fail);
        return waiter.future();
    }

    /**
     * Returns the learners' waits, and makes sure that a comparison among them takes place. A
     * learner that an earlier leader has cleared asks for none, and the caller may request the
     * promotion only once the wait has ended.
     */
    public Map<NodeId, PromotionWait> pollPromotionWaits() {
        Map<NodeId, PromotionWait> waits = group.view().promotionWaits();
        if (waits.containsValue(PromotionWait.COMPARING) && !isComparisonQueued) {
            isComparisonQueued = true;
            lifecycle.submit(
                    false,
                    open -> {
                        isComparisonQueued = false;
                        open.step(new Event.CompareLearners());
                    },
                    stopped -> isComparisonQueued = false);
        }
        return waits;
    }

    /** Makes a leader probe its voters' links, ahead of {@link #transferTargets}. */
    public void surveyReach() {
        lifecycle.submit(false, open -> open.core().controls().surveyReach(), stopped -> {});
    }

    /** Tells the replica whether its host is draining. A stopped replica need not know. */
    public void drainChanged() {
        lifecycle.submit(
                false,
                open ->
                        open.step(
                                new Event.Draining(
                                        group.coreLoop().isDraining()
                                                || group.view().hasCorruptStore())),
                stopped -> {});
    }

    /** Takes a snapshot of the applied state, and completes with its index. */
    public CompletableFuture<Long> snapshot() {
        PendingCall<Long> call = newCall();
        return submit(
                call,
                false,
                (open, waiter) -> {
                    if (open.hasStateToSnapshot()) {
                        call.routed(PendingCall.Route.CORE_APPLY_COMPLETION);
                    }
                    open.snapshot(waiter);
                });
    }

    /** Opens a backup that includes every command acknowledged so far. */
    public <T> CompletableFuture<T> backup(
            HostIdentity host, BiFunction<BackupStream, SpaceGuard.Volumes, T> mapper) {
        long untilNanos = group.deadlineNanos();
        PendingCall<T> call = PendingCall.readOnly(group, PendingCall.Route.CORE_APPLY_COMPLETION);
        call.needsQuorum();
        return submit(
                call,
                true,
                (open, waiter) ->
                        new BackupCall<>(group, lifecycle, admission, host, mapper, waiter)
                                .start(open, untilNanos));
    }

    /** Changes the membership, forwarding the request to the leader if necessary. */
    public CompletableFuture<Configuration> changeMembers(MembershipChange change) {
        long untilNanos = group.deadlineNanos();
        return submit(
                quorumCall(),
                true,
                (open, waiter) -> open.admin().change(change, untilNanos, waiter));
    }

    public CompletableFuture<Configuration> setVoters(List<NodeId> nodes) {
        return submit(quorumCall(), true, (open, waiter) -> open.admin().setVoters(nodes, waiter));
    }

    private <T> PendingCall<T> newCall() {
        return new PendingCall<>(group, PendingCall.Route.CORE_COMPLETION);
    }

    private <T> PendingCall<T> quorumCall() {
        PendingCall<T> call = newCall();
        call.needsQuorum();
        return call;
    }

    private <T> CompletableFuture<T> submit(
            boolean hasDeadline, BiConsumer<Replica, Waiter<T>> request) {
        return submit(
                PendingCall.readOnly(group, PendingCall.Route.CORE_COMPLETION),
                hasDeadline,
                request);
    }

    private <T> CompletableFuture<T> submit(
            PendingCall<T> call, boolean hasDeadline, BiConsumer<Replica, Waiter<T>> request) {
        NotDone refusal = group.refusal();
        if (refusal != null) {
            return ManagedFuture.failed(refusal);
        }
        if (waiters.incrementAndGet() > Waiter.MAX_WAITERS) {
            waiters.decrementAndGet();
            return ManagedFuture.failed(tooManyWait());
        }
        Waiter<T> waiter = new Waiter<>(call.future(), call::deliver);
        CompletableFuture<T> unusedEnd =
                waiter.future().whenComplete((value, cause) -> waiters.decrementAndGet());
        lifecycle.submit(hasDeadline, open -> request.accept(open, waiter), waiter::fail);
        return waiter.future();
    }

    private Overloaded tooManyWait() {
        Duration retryAfter = group.options().heartbeatInterval();
        return new Overloaded(
                Waiter.MAX_WAITERS
                        + " administrative calls, such as waits for a leader or a snapshot, are"
                        + " already pending in group "
                        + group.group()
                        + "; nothing was done",
                retryAfter);
    }
}
