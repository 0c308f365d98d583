package dev.lockstep.raft.runtime.admin;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.MembershipChange.Action;
import dev.lockstep.raft.model.MembershipChange.Step;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.loop.CoreScheduler;
import dev.lockstep.raft.runtime.monitor.GroupView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@code setVoters}, on any replica. Each heartbeat it compares the wanted voters with
 * a committed configuration that is no older than the call. Every change expects that
 * configuration, so two callers never combine their removals. A call adds its nodes only once, so
 * they never undo each other's changes in turn. Confined to the core loop.
 */
final class SetVotersCall {
    private static final long UNKNOWN = Long.MAX_VALUE;

    private final AdminCoordinator coordinator;
    private final CoreScheduler loop;
    private final AdminOwner replica;
    private final GroupView view;
    private final List<NodeId> wanted;
    private final Waiter<Configuration> waiter;

    /** The incarnations that have responded since {@link #progressNanos}. */
    private final Map<NodeId, ReplicaId> running = new TreeMap<>();

    private @Nullable Configuration latest;
    private long readIndex = UNKNOWN;

    /** When the configuration last changed, or a node was last known to be catching up. */
    private long progressNanos;

    private boolean hasAdded;
    private boolean isChanging;
    private boolean mayHaveRemoved;
    private boolean ended;

    /** Why the leader has refused a change that expected {@link #latest}. */
    private @Nullable NotDone refusal;

    /** The failure of the call if it makes no further progress. */
    private @Nullable NotDone obstacle;

    /** Counts the refusals. Only a configuration that was confirmed later can explain one. */
    private int round;

    SetVotersCall(
            AdminCoordinator coordinator,
            CoreScheduler loop,
            AdminOwner replica,
            GroupView view,
            List<NodeId> wanted,
            Waiter<Configuration> waiter) {
        this.coordinator = coordinator;
        this.loop = loop;
        this.replica = replica;
        this.view = view;
        this.wanted = wanted;
        this.waiter = waiter;
        progressed();
    }

    Waiter<Configuration> waiter() {
        return waiter;
    }

    void poll() {
        if (ended || waiter.future().isDone()) {
            return;
        }
        loop.after(replica.options().heartbeatInterval().toNanos(), this::poll);
        Configuration own = view.configuration();
        boolean hasLeader = view.roleView().leader() != null;
        int asked = round;
        if (!hasLeader || own == null || !own.membership().contains(replica.core().self())) {
            coordinator.removal.ask(notice -> advance(asked, notice.configuration()));
        }
        if (hasLeader && readIndex == UNKNOWN) {
            replica.readIndex(
                    index -> readIndex = Math.min(readIndex, asked == round ? index : UNKNOWN));
        } else if (hasLeader && view.commitIndex() < readIndex) {
            progressed();
        } else if (hasLeader && own != null && own.committed()) {
            advance(asked, own);
        }
        if (!isChanging && hasWaited(replica.options().proposalTimeout())) {
            String text = "no leader confirmed the members; " + coordinator.deadlinePassed();
            fail(obstacle == null ? new NotDone(NotDone.Reason.NO_LEADER, text) : obstacle);
        }
    }

    private void advance(int asked, Configuration now) {
        boolean isOutdated = asked != round || (latest != null && now.index() < latest.index());
        if (ended
                || waiter.future().isDone()
                || isChanging
                || isOutdated
                || now.membership().isJoint()) {
            return;
        }
        if (latest == null || now.index() > latest.index()) {
            latest = now;
            refusal = null;
            progressed();
        } else if (refusal != null) {
            fail(refusal);
            return;
        }
        Membership members = now.membership();
        List<NodeId> missing = new ArrayList<>(wanted);
        presentAndFutureVoters(members).forEach(voter -> missing.remove(voter.node()));
        hasAdded |= missing.isEmpty();
        if (!missing.isEmpty() && hasAdded) {
            refuse(
                    "another change has taken the vote of "
                            + missing
                            + ". The members are "
                            + members);
        } else if (!missing.isEmpty()) {
            change(Action.ADD_VOTER, missing, now);
        } else {
            removeOthersIfReady(now);
        }
    }

    /** Returns the nodes that have not responded. Ends the call if a listed one is no member. */
    private List<NodeId> silent(Membership members) {
        List<NodeId> silent = new ArrayList<>();
        for (ReplicaId member : presentAndFutureVoters(members)) {
            NodeId node = member.node();
            ReplicaId responder = running.get(node);
            if (responder == null) {
                replica.identify(node, from -> running.put(node, from));
                silent.add(node);
            } else if (wanted.contains(node) && !responder.equals(member)) {
                refuse(node + " has lost its directory, and has no vote until you replace it");
            }
        }
        return silent;
    }

    /** While a listed voter is down, only voters that are down too may leave. */
    private void removeOthersIfReady(Configuration now) {
        List<NodeId> silent = silent(now.membership());
        List<NodeId> awaited = silent.stream().filter(wanted::contains).toList();
        List<NodeId> joining =
                now.membership().joining().stream()
                        .map(ReplicaId::node)
                        .filter(wanted::contains)
                        .toList();
        List<NodeId> others =
                presentAndFutureVoters(now.membership()).stream()
                        .filter(each -> !each.isWitness() && !wanted.contains(each.node()))
                        .map(ReplicaId::node)
                        .toList();
        boolean isLate =
                hasWaited(
                                replica.options()
                                        .electionTimeout()
                                        .multipliedBy(VoterCheck.GRACE_TIMEOUTS))
                        || hasWaited(replica.options().proposalTimeout());
        if (ended) {
            return;
        } else if (!joining.isEmpty() && Collections.disjoint(joining, silent)) {
            progressed();
        } else if (!joining.isEmpty()
                || !(awaited.isEmpty() || (isLate && silent.containsAll(others)))) {
            String text =
                    " did not respond. Start each listed node and check whether it has halted, or leave it out of the list";
            obstacle = NotDone.refusedForNow(awaited + text);
        } else if (others.isEmpty()) {
            succeed(now);
        } else {
            change(Action.REMOVE, others, now);
        }
    }

    private void change(Action action, List<NodeId> nodes, Configuration expected) {
        boolean removes = action == Action.REMOVE;
        boolean mayHaveRemovedEarlier = mayHaveRemoved;
        mayHaveRemoved |= removes;
        isChanging = true;
        Waiter<Configuration> outcome = new Waiter<>(Runnable::run);
        var unused =
                outcome.future()
                        .whenComplete(
                                (made, cause) -> {
                                    isChanging = false;
                                    if (cause instanceof NotDone notDone) {
                                        mayHaveRemoved = mayHaveRemovedEarlier;
                                        refusal = notDone;
                                        round++;
                                        readIndex = UNKNOWN;
                                        progressNanos = loop.clock().nanoTime();
                                    } else if (made != null && removes) {
                                        succeed(made);
                                    } else if (made != null) {
                                        hasAdded = true;
                                        latest = made;
                                        progressed();
                                    }
                                });
        List<Step> steps = nodes.stream().map(node -> new Step(action, node)).toList();
        long untilNanos = loop.clock().nanoTime() + replica.options().proposalTimeout().toNanos();
        coordinator.change(
                new MembershipChange(steps, expected.index()), untilNanos, outcome, null);
    }

    private static List<ReplicaId> presentAndFutureVoters(Membership members) {
        return Stream.concat(members.voters().stream(), members.joining().stream()).toList();
    }

    private void progressed() {
        progressNanos = loop.clock().nanoTime();
        obstacle = null;
        running.clear();
        running.put(replica.core().self().node(), replica.core().self());
    }

    private boolean hasWaited(Duration limit) {
        return loop.clock().nanoTime() - progressNanos >= limit.toNanos();
    }

    private void succeed(Configuration result) {
        ended = true;
        waiter.succeed(result);
    }

    private void refuse(String reason) {
        fail(new NotDone(NotDone.Reason.REFUSED, reason));
    }

    void fail(NotDone why) {
        if (!ended) {
            ended = true;
            String text = "setVoters(" + wanted + ") has ";
            waiter.fail(
                    mayHaveRemoved
                            ? new OutcomeUnknown(
                                    text
                                            + "requested its removals, and can be repeated: "
                                            + why.getMessage())
                            : new NotDone(
                                    why.reason(), text + "removed no voter: " + why.getMessage()));
        }
    }
}
