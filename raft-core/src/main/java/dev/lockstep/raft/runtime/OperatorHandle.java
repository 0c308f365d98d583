package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.PeerProgress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The operators' side of a replica: asks how it stands with the group, who leads it and who belongs
 * to it, and for a change of that. Any thread may call it.
 */
public final class OperatorHandle {
    /** Of reports, transfers, changes, snapshots, and waits for a leader or a voter. */
    static final int MOST_WAITERS = 10_000;

    private final GroupHandle group;
    private final AtomicInteger waiters = new AtomicInteger();

    OperatorHandle(GroupHandle group) {
        this.group = group;
    }

    /**
     * Asks the replica what it knows of the others.
     *
     * @param form makes what the client gets of it, in the host's loop, while the view is of the
     *     same moment
     */
    public <T> CompletableFuture<T> report(Function<List<PeerProgress>, T> form) {
        return ask(true, (open, who) -> who.succeed(form.apply(open.peers())));
    }

    /** How many members beside the leader durably hold the log up to an index. */
    public CompletableFuture<Integer> copies(long index) {
        long untilNanos = group.deadlineNanos();
        return ask(true, (open, who) -> open.requests.copies(index, untilNanos, who));
    }

    public CompletableFuture<NodeId> awaitLeader() {
        return ask(false, (open, who) -> open.requests.awaitLeader(who));
    }

    public CompletableFuture<Configuration> awaitVoter(NodeId node) {
        return ask(false, (open, who) -> open.requests.awaitVoter(node, who));
    }

    /**
     * Hands leadership to a voter, the best one when none is named; fails when this replica doesn't
     * lead.
     */
    public CompletableFuture<NodeId> transferLeadership(@Nullable NodeId target) {
        long untilNanos = group.deadlineNanos();
        return ask(
                quorumCall(), true, (open, who) -> open.requests.transfer(target, untilNanos, who));
    }

    /** The same, unless that voter couldn't take over at once, or the members are changing. */
    CompletableFuture<NodeId> giveTo(NodeId peer) {
        long untilNanos = group.deadlineNanos();
        return ask(
                true,
                (open, who) -> {
                    if (open.requests.substitutes().contains(peer)) {
                        open.requests.transfer(peer, untilNanos, who);
                    } else {
                        who.fail(
                                new NotDone(
                                        NotDone.Reason.REFUSED,
                                        "leadership of group "
                                                + group.group()
                                                + " was to go to "
                                                + peer
                                                + ", but it isn't led from here any more, its"
                                                + " members are changing, or "
                                                + peer
                                                + " doesn't keep up"));
                    }
                });
    }

    /** To whom leadership could go for the sake of balance; none where this host doesn't lead. */
    CompletableFuture<List<NodeId>> substitutes() {
        Waiter<List<NodeId>> who =
                new Waiter<>(group.callbacks().endLoop()); // nothing of the user's
        group.life().ask(true, open -> who.succeed(open.requests.substitutes()), who::fail);
        return who.future();
    }

    /** Takes a snapshot of what this replica has applied; completes with its index. */
    public CompletableFuture<Long> snapshot() {
        PendingCall<Long> call = newCall();
        return ask(
                call,
                false,
                (open, who) -> {
                    if (!open.core.self().isWitness()
                            && open.core.snapshotIndex() < open.applying.handedIndex()) {
                        call.routed(PendingCall.Route.CORE_APPLY_END);
                    }
                    open.requests.snapshot(who);
                });
    }

    /** Changes who belongs to the group; fails when this replica doesn't lead. */
    public CompletableFuture<Configuration> changeMembers(MembershipChange change) {
        long untilNanos = group.deadlineNanos();
        return ask(
                quorumCall(), true, (open, who) -> open.requests.change(change, untilNanos, who));
    }

    private <T> PendingCall<T> newCall() {
        return new PendingCall<>(group, PendingCall.Route.CORE_END);
    }

    private <T> PendingCall<T> quorumCall() {
        PendingCall<T> call = newCall();
        call.needsQuorum();
        return call;
    }

    private <T> CompletableFuture<T> ask(
            boolean hasDeadline, BiConsumer<Replica, Waiter<T>> question) {
        return ask(newCall(), hasDeadline, question);
    }

    private <T> CompletableFuture<T> ask(
            PendingCall<T> call, boolean hasDeadline, BiConsumer<Replica, Waiter<T>> question) {
        NotDone over = group.life().ended();
        if (over != null) {
            return CompletableFuture.failedFuture(over);
        }
        if (waiters.incrementAndGet() > MOST_WAITERS) {
            waiters.decrementAndGet();
            return CompletableFuture.failedFuture(tooManyWait());
        }
        Waiter<T> who = new Waiter<>(call.future(), call::deliver);
        CompletableFuture<T> unusedEnd =
                who.future().whenComplete((answer, why) -> waiters.decrementAndGet());
        group.life().ask(hasDeadline, open -> question.accept(open, who), who::fail);
        return who.future();
    }

    private Overloaded tooManyWait() {
        Duration retryAfter = group.options().heartbeatInterval();
        return new Overloaded(
                MOST_WAITERS
                        + " calls wait for something else than a command or a read of group "
                        + group.group()
                        + " already, such as a leader or a snapshot; nothing was done",
                retryAfter);
    }
}
