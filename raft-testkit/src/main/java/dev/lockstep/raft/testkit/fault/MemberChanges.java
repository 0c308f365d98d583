package dev.lockstep.raft.testkit.fault;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.MembershipChange.Action;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.SimulationError;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.host.SimulatedCluster;
import dev.lockstep.raft.testkit.host.SimulatedMachine;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Changes membership like an operator: replaces wiped members, and removes and adds members as the
 * fault schedule directs. Only a minority of the machines is affected, so the others form a
 * majority of whichever configuration is in force when the lasting faults begin.
 */
public final class MemberChanges {
    private static final long POLL_NANOS = 500_000_000L;

    private final SimulatedCluster cluster;
    private final VirtualTime time;
    private final List<SimulatedMachine> minority;
    private final HostChanges hosts;
    private boolean begun;
    private boolean bringsBack;

    public MemberChanges(
            SimulatedCluster cluster, List<SimulatedMachine> minority, FaultTimers timers) {
        this.cluster = cluster;
        this.time = cluster.time();
        this.minority = minority;
        this.hosts = new HostChanges(cluster, minority, this, timers);
    }

    public HostChanges hosts() {
        return hosts;
    }

    /** Records that the voters may differ from the initial ones from now on. */
    void begin() {
        begun = true;
    }

    /** Returns whether any change has been started. */
    boolean begun() {
        return begun;
    }

    /** Starts adding every removed member and every spare in service. */
    void bringBack() {
        bringsBack = true;
    }

    /** Returns whether every machine that is not lost is a voter, after {@link #bringBack}. */
    public boolean areAllBack() {
        Configuration now = configuration();
        return !begun
                || now != null
                        && now.committed()
                        && cluster.alive().stream().allMatch(m -> votes(now.membership(), m));
    }

    private static boolean votes(Membership now, SimulatedMachine machine) {
        ReplicaId member = now.on(machine.node());
        return member != null && now.voters().contains(member);
    }

    /** Polls for machines that need a membership change until the run ends. */
    public void watch() {
        time.after(
                POLL_NANOS,
                "member changes",
                () -> {
                    Membership now = membership();
                    if (bringsBack && now != null) {
                        hosts.retireWitnesses(now);
                    }
                    for (SimulatedMachine machine : cluster.machines()) {
                        checkRemoval(machine);
                        if (minority.contains(machine) || !cluster.isInitialVoter(machine)) {
                            reconcile(machine);
                        }
                    }
                    hosts.advance();
                    watch();
                });
    }

    /**
     * Checks a replica's claim that it was removed. A replica that was added again hears from a
     * leader, and so knows, before it is promoted.
     */
    private void checkRemoval(SimulatedMachine machine) {
        RaftGroup group = machine.isUp() ? machine.group() : null;
        if (group == null || !group.isRemoved()) {
            return;
        }
        time.sometimes().hit("removal confirmed");
        ReplicaId replica = cluster.safety().replicaOn(SimulatedCluster.GROUP, machine.node());
        Configuration known = group.members();
        Configuration now = configuration();
        if (replica != null
                && known != null
                && now != null
                && now.committed()
                && now.index() >= known.index()
                && now.membership().isVoter(replica)) {
            time.fail(new SimulationError(replica + " reports its removal but votes in " + now));
        }
    }

    private void reconcile(SimulatedMachine machine) {
        Membership now = membership();
        if (now == null || machine.isLost() || !machine.isUp() || machine.isRemoving()) {
            return;
        }
        ReplicaId named = now.on(machine.node());
        if (named != null && (machine.isAmnesiac() || isAnother(named))) {
            request(List.of(step(Action.REPLACE, machine)), MembershipChange.ANY);
        } else if (bringsBack
                && machine.isBootstrapped()
                && !isVoter(now, machine)
                && HostChanges.mayJoin(now, machine)) {
            request(List.of(step(addition(machine), machine)), MembershipChange.ANY);
        }
    }

    /** Returns whether the membership lists an earlier incarnation of the node. */
    private boolean isAnother(ReplicaId named) {
        ReplicaId present = cluster.safety().replicaOn(SimulatedCluster.GROUP, named.node());
        return present != null && !present.equals(named);
    }

    static boolean isVoter(Membership now, SimulatedMachine machine) {
        ReplicaId member = now.on(machine.node());
        return member != null && (now.voters().contains(member) || now.joining().contains(member));
    }

    /** Requests a random change that is plausible for the current membership. */
    public void change(SeededRandom dice) {
        Membership now = membership();
        if (now == null || minority.isEmpty()) {
            return;
        }
        List<MembershipChange.Step> steps = new ArrayList<>();
        List<SimulatedMachine> left = new ArrayList<>(minority);
        left.removeIf(SimulatedMachine::isRemoving);
        for (int i = dice.nextInt(minority.size()); i >= 0 && !left.isEmpty(); i--) {
            SimulatedMachine machine = left.remove(dice.nextInt(left.size()));
            if (now.on(machine.node()) != null || HostChanges.mayJoin(now, machine)) {
                steps.add(step(action(now, machine, dice), machine));
            }
        }
        long expected = dice.chance(0.3) ? index() : MembershipChange.ANY;
        if (!steps.isEmpty()) {
            request(steps, expected);
        }
    }

    private static Action action(Membership now, SimulatedMachine machine, SeededRandom dice) {
        ReplicaId member = now.on(machine.node());
        if (member == null) {
            return dice.chance(0.3) ? Action.ADD_LEARNER : addition(machine);
        } else if (machine.isAmnesiac()) {
            return Action.REPLACE;
        } else if (now.learners().contains(member)) {
            return dice.pick(List.of(Action.PROMOTE, Action.ADD_VOTER, Action.REMOVE));
        }
        return dice.chance(0.3) ? Action.DEMOTE : Action.REMOVE;
    }

    static Action addition(SimulatedMachine machine) {
        return machine.isWitness() ? Action.ADD_WITNESS : Action.ADD_VOTER;
    }

    static MembershipChange.Step step(Action action, SimulatedMachine machine) {
        return new MembershipChange.Step(action, machine.node());
    }

    /** Returns whether the leader's configuration is committed and excludes the machine. */
    boolean isOut(SimulatedMachine machine) {
        Configuration now = configuration();
        return now != null
                && now.committed()
                && !now.membership().isJoint()
                && now.membership().on(machine.node()) == null;
    }

    /** Returns the leader's view of the membership, or null if there is no leader. */
    @Nullable Membership membership() {
        Configuration configuration = configuration();
        return configuration == null ? null : configuration.membership();
    }

    private long index() {
        Configuration configuration = configuration();
        return configuration == null ? MembershipChange.ANY : configuration.index();
    }

    @Nullable Configuration configuration() {
        SimulatedMachine leader = cluster.leader();
        RaftGroup group = leader == null ? null : leader.group();
        return group == null ? null : group.members();
    }

    void request(List<MembershipChange.Step> steps, long expected) {
        SimulatedMachine leader = cluster.leader();
        RaftGroup group = leader == null ? null : leader.group();
        SimulatedProcess process = leader == null ? null : leader.process();
        if (leader == null || group == null || process == null || !leader.isResponsive()) {
            return;
        }
        begun = true;
        Configuration before = group.members();
        boolean isGuarded = before != null && before.index() == expected;
        time.recent().note(() -> "operator asks " + leader.node() + " for " + steps);
        process.run(
                () -> {
                    var unused =
                            group.changeMembers(new MembershipChange(steps, expected))
                                    .whenComplete(
                                            (done, error) -> {
                                                if (done != null && before != null && isGuarded) {
                                                    checkVotersLeft(
                                                            before.membership(), done.membership());
                                                }
                                                ended(done, error);
                                            });
                });
    }

    /** A change may leave new full voters joining only beside a majority of the former voters. */
    private void checkVotersLeft(Membership before, Membership after) {
        boolean leavesJoiner =
                after.joining().stream()
                        .filter(each -> !each.isWitness() && !before.joining().contains(each))
                        .anyMatch(each -> before.on(each.node()) == null || before.contains(each));
        long left = before.voters().stream().filter(after.voters()::contains).count();
        if (leavesJoiner && 2 * left <= before.voters().size()) {
            time.fail(new SimulationError("one change led from " + before + " to " + after));
        }
    }

    private void ended(@Nullable Configuration done, @Nullable Throwable error) {
        if (done != null) {
            time.sometimes().hit("members changed");
        } else {
            time.sometimes()
                    .hit(
                            error instanceof OutcomeUnknown
                                    ? "change of members: outcome unknown"
                                    : "change of members: refused");
        }
    }
}
