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
        if (!hasLeader || own == null || !own.membership().contains(replica.core().self())) {
            coordinator.removal.ask(notice -> advance(notice.configuration()));
        }
        if (hasLeader && readIndex == UNKNOWN) {
            replica.readIndex(index -> readIndex = Math.min(readIndex, index));
        } else if (hasLeader && view.commitIndex() < readIndex) {
            progressed();
        } else if (hasLeader && own != null && own.committed() && !own.membership().isJoint()) {
            advance(own);
        }
        if (!isChanging && hasWaited(replica.options().proposalTimeout())) {
            String text = "no leader confirmed the members; " + coordinator.deadlinePassed();
            fail(refusal == null ? new NotDone(NotDone.Reason.NO_LEADER, text) : refusal);
        }
    }

    private void advance(Configuration now) {
        if (ended || waiter.future().isDone() || isChanging || now.membership().isJoint()) {
            return;
        }
        if (latest == null || now.index() > latest.index()) {
            latest = now;
            refusal = null;
            progressed();
        } else if (now.index() < latest.index() || refusal != null) {
            return; // the leader may have refused because of a configuration that has yet to arrive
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
        } else if (members.joining().stream().anyMatch(each -> wanted.contains(each.node()))) {
            progressed();
        } else {
            removeOthers(now);
        }
    }

    /**
     * A listed voter that is down ends the call unless the voters that would leave are down too.
     */
    private void removeOthers(Configuration now) {
        List<NodeId> others = new ArrayList<>();
        List<NodeId> silent = new ArrayList<>();
        for (ReplicaId voter : presentAndFutureVoters(now.membership())) {
            NodeId node = voter.node();
            ReplicaId responder = running.get(node);
            if (responder == null) {
                replica.identify(node, loop.clock().nanoTime(), from -> running.put(node, from));
            }
            if (!wanted.contains(node)) {
                if (!voter.isWitness()) {
                    others.add(node);
                }
            } else if (responder == null) {
                silent.add(node);
            } else if (!responder.equals(voter)) {
                refuse(node + " has lost its directory, and has no vote until you replace it");
                return;
            }
        }
        boolean isLate =
                hasWaited(
                        replica.options()
                                .electionTimeout()
                                .multipliedBy(VoterCheck.GRACE_TIMEOUTS));
        if (silent.isEmpty() || (isLate && others.stream().noneMatch(running::containsKey))) {
            if (others.isEmpty()) {
                succeed(now);
            } else {
                change(Action.REMOVE, others, now);
            }
        } else if (hasWaited(replica.options().proposalTimeout())) {
            refuse(
                    silent
                            + " did not respond; start each listed node, or leave it out of the list");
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
                new MembershipChange(steps, expected.index()), untilNanos, false, outcome, null);
    }

    private static List<ReplicaId> presentAndFutureVoters(Membership members) {
        return Stream.concat(members.voters().stream(), members.joining().stream()).toList();
    }

    private void progressed() {
        progressNanos = loop.clock().nanoTime();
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
