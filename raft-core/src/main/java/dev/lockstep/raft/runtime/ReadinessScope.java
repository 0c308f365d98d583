package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.apply.WitnessStateMachine;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.health.MemberChecks;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.monitor.Participation;
import dev.lockstep.raft.runtime.monitor.Participation.OriginState;
import dev.lockstep.raft.runtime.witness.WitnessCheck;
import java.util.List;
import java.util.function.Predicate;

/**
 * Selects the replicas on which a host's readiness depends, at one moment.
 *
 * <p>A replica that moves to or from a serving host does not count: its group serves without it,
 * and a move of many groups would otherwise make all hosts unready at once. A replica that its
 * group relies on counts, because a rolling restart stops the next host when this one is ready. An
 * empty replica can know that only once a host of its group has contacted it.
 */
final class ReadinessScope {
    private final NodeId self;
    private final WitnessCheck witnesses;
    private final List<GroupHandle> groups;

    /** False while a new host receives its first groups. */
    private final boolean startedAsMember;

    private final boolean serves;

    /**
     * Assesses a host's open groups.
     *
     * @param isReady tests whether a group is among those required, and ready
     */
    ReadinessScope(
            NodeId self,
            WitnessCheck witnesses,
            List<GroupHandle> groups,
            Predicate<GroupHandle> isReady) {
        this.self = self;
        this.witnesses = witnesses;
        this.groups = groups;
        startedAsMember =
                groups.stream()
                        .anyMatch(g -> g.view().participation().origin() == OriginState.STORED);
        serves =
                groups.stream()
                        .anyMatch(g -> g.view().participation().isMember() && isReady.test(g));
    }

    /** Returns whether this host is a listed witness that has no part in the group. */
    boolean isUninvolved(GroupHandle group) {
        return witnesses.isUninvolved(group.view())
                && group.view().participation().origin() != OriginState.LOST;
    }

    static boolean isWitnessReplica(GroupHandle group) {
        return group.machineType() == WitnessStateMachine.class;
    }

    /**
     * Returns whether the replica has caught up. A witness must also be a member, because even an
     * empty one catches up once it knows a leader.
     */
    static boolean hasServed(GroupHandle group) {
        return group.catchUp().hasCaughtUp()
                && (!isWitnessReplica(group) || group.view().participation().isMember());
    }

    /** Returns whether this host is a listed witness that knows of groups, but votes in none. */
    boolean isWitnessWithoutVote(Predicate<GroupHandle> required) {
        return witnesses.isWitness()
                && groups.stream().noneMatch(g -> g.view().participation().isVoter())
                && groups.stream().anyMatch(g -> required.test(g) && hasLoaded(g.view()));
    }

    /**
     * Returns whether the replica has loaded, and is neither pending nor faulty. A pending group
     * needs no vote yet, and a fault is a reason of its own.
     */
    private static boolean hasLoaded(GroupView view) {
        return !view.isPending()
                && view.roleView().fault() == null
                && (view.lacksRecord() || view.configuration() != null);
    }

    /** Returns whether the group is being created, while the host serves. */
    boolean isBeingCreated(GroupHandle group) {
        return serves && group.view().isBeingCreated();
    }

    /** Returns whether the replica is arriving or has been removed, while the host serves. */
    boolean isMoving(GroupHandle group) {
        GroupView view = group.view();
        Participation part = view.participation();
        Fault fault = view.roleView().fault();
        if (!serves || view.hasFailedComparison()) {
            return false;
        }
        if (hasServed(group) || part.origin() == OriginState.STORED) {
            return fault == null && MemberChecks.excludes(view, self);
        }
        boolean isPastStart =
                startedAsMember || part.wasAddedToServingHost() || witnesses.isWitness();
        boolean isUncontacted = view.lacksRecord() && view.configuration() == null;
        if (!isPastStart || !part.isNew(group.context().clock().nanoTime(), isUncontacted)) {
            return false;
        }
        if (part.isVoter()) { // it has the log, and has yet to apply it or to be compared
            return fault == null && view.roleView().leader() != null;
        }
        // A node that returns to a group finds its former incarnation in the old configurations.
        return fault == null || fault.code() == Fault.Code.AMNESIA;
    }
}
