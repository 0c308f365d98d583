package dev.lockstep.raft.testkit.fault;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.MembershipChange.Action;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.host.SimulatedCluster;
import dev.lockstep.raft.testkit.host.SimulatedMachine;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Adds and removes hosts like an operator who retries until each change succeeds. Spares join with
 * an empty directory, some replacing a dead member; removed members return as new, empty
 * incarnations.
 *
 * <p>Only a minority of the initial voters is ever killed or removed, and a spare is wiped only
 * while it is not a member. The other initial voters and the spares therefore form a majority of
 * every configuration. There is at most one witness, so they also form a majority without it.
 */
public final class HostChanges {
    private static final long MAX_REBUILD_NANOS = 2_000_000_000L;

    private final SimulatedCluster cluster;
    private final VirtualTime time;
    private final List<SimulatedMachine> minority;
    private final MemberChanges members;
    private final FaultTimers timers;
    private final List<PendingChange> changes = new ArrayList<>();

    HostChanges(
            SimulatedCluster cluster,
            List<SimulatedMachine> minority,
            MemberChanges members,
            FaultTimers timers) {
        this.cluster = cluster;
        this.time = cluster.time();
        this.minority = minority;
        this.members = members;
        this.timers = timers;
    }

    /** A change in progress that involves one or two hosts. */
    private static final class PendingChange {
        /** The host to remove first, if any. */
        @Nullable SimulatedMachine leaves;

        /** The host that is to become a voter, if any. */
        @Nullable SimulatedMachine comes;

        /** Whether the leaving host's replacement is added in the same request. */
        boolean replaces;

        /** Whether the replaced host still runs, so that the request must wait for the new one. */
        boolean swaps;

        /** Whether to add the host as a learner and promote it later. */
        boolean promotes;

        /** The incarnation that was removed. */
        @Nullable ReplicaId left;

        boolean isOf(SimulatedMachine machine) {
            return machine == leaves || machine == comes;
        }
    }

    /** Starts adding or removing a spare host. */
    public void changeSpare(SeededRandom dice) {
        SimulatedMachine spare = cluster.takeSpare();
        if (spare != null) {
            members.begin();
            spare.boot();
        } else {
            List<SimulatedMachine> idle = new ArrayList<>(cluster.machines());
            idle.removeIf(machine -> cluster.isInitialVoter(machine) || isBusy(machine));
            if (idle.isEmpty()) {
                return;
            }
            spare = dice.pick(idle);
        }
        Membership now = members.membership();
        if (now != null && now.on(spare.node()) != null) {
            begin(spare, dice.nextBoolean() ? spare : null, dice);
            return;
        }
        SimulatedMachine old = member(now, spare.isWitness(), dice);
        if (old == null && now != null && spare.isWitness() && now.hasWitnesses()) {
            return; // the other witness must leave first
        }
        if (old != null && (spare.isWitness() || dice.nextBoolean())) {
            PendingChange change = begin(old, spare, dice);
            change.replaces = true;
            change.swaps = !spare.isWitness() && !change.promotes && dice.nextBoolean();
            if (!change.swaps) {
                old.kill();
                old.hold(true);
            }
        } else {
            begin(null, spare, dice);
        }
    }

    /** Starts removing a member, which will return as a new incarnation. */
    public void rebuild(SeededRandom dice) {
        SimulatedMachine machine = member(members.membership(), dice.nextBoolean(), dice);
        if (machine != null) {
            begin(machine, machine, dice);
        }
    }

    private PendingChange begin(
            @Nullable SimulatedMachine leaves,
            @Nullable SimulatedMachine comes,
            SeededRandom dice) {
        PendingChange change = new PendingChange();
        change.leaves = leaves;
        change.comes = comes;
        change.promotes = comes != null && !comes.isWitness() && dice.nextBoolean();
        changes.add(change);
        members.begin();
        return change;
    }

    /** Picks a member of the expendable minority that has no change in progress. */
    private @Nullable SimulatedMachine member(
            @Nullable Membership now, boolean witness, SeededRandom dice) {
        List<SimulatedMachine> some = new ArrayList<>(minority);
        some.removeIf(
                machine ->
                        now == null
                                || now.on(machine.node()) == null
                                || machine.isWitness() != witness
                                || machine.isLost()
                                || isBusy(machine));
        return some.isEmpty() ? null : dice.pick(some);
    }

    private boolean isBusy(SimulatedMachine machine) {
        return changes.stream().anyMatch(change -> change.isOf(machine));
    }

    /** Requests the next step of each change in progress. */
    void advance() {
        Configuration now = members.configuration();
        if (now == null || timers.isCancelled()) {
            return;
        }
        for (PendingChange change : List.copyOf(changes)) {
            SimulatedMachine leaves = change.leaves;
            SimulatedMachine comes = change.comes;
            if (leaves != null) {
                leave(change, leaves, now);
            } else if (comes == null || comes.isLost() || join(change, comes, now)) {
                changes.remove(change);
            }
        }
    }

    private void leave(PendingChange change, SimulatedMachine leaves, Configuration now) {
        Membership membership = now.membership();
        ReplicaId member = membership.on(leaves.node());
        SimulatedMachine comes = change.comes;
        if (member != null) {
            change.left = member;
            List<MembershipChange.Step> steps = new ArrayList<>();
            steps.add(MemberChanges.step(Action.REMOVE, leaves));
            if (change.replaces
                    && comes != null
                    && (change.swaps
                            ? !MemberChanges.isVoter(membership, comes)
                            : membership.on(comes.node()) == null)) {
                steps.add(MemberChanges.step(addition(change, comes), comes));
            }
            members.request(steps, now.index());
        } else if (members.isOut(leaves)) {
            change.leaves = null;
            SeededRandom dice = time.random().fork("rebuilt " + time.now());
            if (comes == leaves
                    && !(dice.nextBoolean() && leaves.removeGroup(() -> members.isOut(leaves)))) {
                leaves.rebuild();
                timers.schedule(dice.nextLong(MAX_REBUILD_NANOS), "rebuilt", leaves::boot);
            }
        }
    }

    /** Advances a join and returns whether it is complete. */
    private boolean join(PendingChange change, SimulatedMachine comes, Configuration now) {
        ReplicaId member = now.membership().on(comes.node());
        if (member == null) {
            if (comes.isUp() && !comes.isRemoving() && mayJoin(now.membership(), comes)) {
                members.request(
                        List.of(MemberChanges.step(addition(change, comes), comes)), now.index());
            }
            return false;
        }
        if (now.committed() && now.membership().voters().contains(member)) {
            recordCoverage(change, comes, member);
            return true;
        }
        if (change.promotes && now.membership().learners().contains(member)) {
            members.request(List.of(MemberChanges.step(Action.PROMOTE, comes)), now.index());
        }
        return false;
    }

    private static Action addition(PendingChange change, SimulatedMachine comes) {
        return change.promotes ? Action.ADD_LEARNER : MemberChanges.addition(comes);
    }

    private void recordCoverage(PendingChange change, SimulatedMachine comes, ReplicaId voter) {
        String kind = comes.isWitness() ? "witness" : "host";
        if (change.swaps) {
            time.sometimes().hit("running member swapped for a spare");
        } else if (change.replaces) {
            time.sometimes().hit("dead member replaced by a spare " + kind);
        } else if (!cluster.isInitialVoter(comes)) {
            time.sometimes().hit("spare " + kind + " became a voter");
        }
        if (change.promotes) {
            time.sometimes().hit("newcomer promoted by the operator");
        }
        ReplicaId left = change.left;
        if (left != null && left.node().equals(voter.node()) && !left.equals(voter)) {
            time.sometimes().hit("removed " + kind + " came back empty and votes");
        }
    }

    /** A witness may join only a group that has none. */
    static boolean mayJoin(Membership now, SimulatedMachine machine) {
        return !machine.isWitness() || now.replicas().stream().noneMatch(ReplicaId::isWitness);
    }

    /**
     * Keeps one witness, preferably a member, and retires the others. A retired witness that an
     * in-flight change made a member is removed.
     */
    void retireWitnesses(Membership now) {
        List<SimulatedMachine> witnesses = new ArrayList<>(cluster.alive());
        witnesses.removeIf(machine -> !machine.isWitness());
        for (SimulatedMachine machine : cluster.machines()) {
            if (machine.isWitness()
                    && machine.isLost()
                    && now.on(machine.node()) != null
                    && !witnesses.isEmpty()) {
                members.request(
                        List.of(MemberChanges.step(Action.REMOVE, machine)), MembershipChange.ANY);
            }
        }
        for (SimulatedMachine machine : witnesses) {
            if (witnesses.size() > 1 && now.on(machine.node()) != null) {
                witnesses.stream()
                        .filter(other -> other != machine && now.on(other.node()) == null)
                        .forEach(SimulatedMachine::retire);
                return;
            }
        }
        witnesses.stream().skip(1).forEach(SimulatedMachine::retire);
    }
}
