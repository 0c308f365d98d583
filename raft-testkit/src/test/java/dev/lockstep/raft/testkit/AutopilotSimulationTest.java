package dev.lockstep.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.AutopilotOptions;
import dev.lockstep.raft.testkit.application.Registers;
import dev.lockstep.raft.testkit.check.Operation;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.host.SimulatedCluster;
import dev.lockstep.raft.testkit.host.SimulatedMachine;
import dev.lockstep.raft.testkit.net.NetworkFaults;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import dev.lockstep.raft.testkit.workload.Workload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs three voters and two standbys without an operator, under the safety and linearizability
 * checkers. The seed selects the options, the network, the disks and the faults. The system
 * property {@code autopilot.seeds} sets the number of runs.
 */
@Tag("slow")
@Tag("simulation")
class AutopilotSimulationTest {
    /** The zones of n1 to n5. */
    private static final List<String> ZONES = List.of("a", "b", "c", "a", "b");

    private FaultPlan plan;
    private SimulatedCluster cluster;
    private VirtualTime time;
    private SeededRandom random;
    private long timeoutNanos;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Long.getLong("autopilot.seeds", 3));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void groupRepairsItselfAndStaysLinearizable(long seed) {
        simulate(
                seed,
                false,
                () -> {
                    flappingChangesNothing();
                    deadVoterIsReplaced();
                    wipedNodeIsReadmitted();
                });
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void groupSurvivesTheLossOfAZoneAfterAReplacement(long seed) {
        simulate(
                seed,
                true,
                () -> {
                    // A standby that lags for too long is rightly passed over.
                    cluster.network().setFaults(NetworkFaults.NONE);
                    // Without zones, n4 would be chosen among equally stable standbys.
                    SimulatedMachine dead = cluster.machines().get(1);
                    dead.losePower();
                    await("the replacement", () -> isRepaired() && !votes(dead));
                    assertThat(cluster.machines().stream().filter(this::votes).map(this::zone))
                            .containsExactlyInAnyOrder("a", "b", "c");
                    cluster.network().setFaults(cluster.setup().network());
                    dead.boot();

                    String lost = random.pick(ZONES);
                    List<SimulatedMachine> zone =
                            cluster.machines().stream()
                                    .filter(each -> zone(each).equals(lost))
                                    .toList();
                    zone.forEach(SimulatedMachine::losePower);
                    await(
                            "the repair without a zone",
                            () -> isRepaired() && zone.stream().noneMatch(this::votes));
                    zone.forEach(SimulatedMachine::boot);
                });
    }

    private String zone(SimulatedMachine machine) {
        return ZONES.get(cluster.machines().indexOf(machine));
    }

    private void simulate(long seed, boolean withZones, Runnable faults) {
        time = new VirtualTime(seed);
        random = time.random().fork("autopilot");
        Registers registers = new Registers();
        plan = FaultPlan.of(5, new SeededRandom(seed));
        cluster = new SimulatedCluster(time, plan.clusterSetup(), registers::machine);
        Duration timeout = cluster.options().electionTimeout();
        timeoutNanos = timeout.toNanos();
        cluster.enableAutopilot(
                AutopilotOptions.defaults()
                        .withDeadAfter(timeout.multipliedBy(20))
                        .withStableAfter(timeout.multipliedBy(3))
                        .withMinVoters(3)
                        .withStandbys("n4", "n5"));
        if (withZones) {
            cluster.machines().forEach(each -> cluster.setZone(each.node(), zone(each)));
        }
        cluster.network().watch(cluster.safety()::sent);
        var workload = new Workload<>(cluster, plan.traffic().clientSetup(), registers);
        cluster.machines().forEach(SimulatedMachine::boot);
        workload.start();
        await("the standbys join", this::isRepaired);

        faults.run();

        workload.stop();
        await("all is applied", () -> !workload.waits() && RaftSimulation.allApplied(cluster));
        RaftSimulation.check(cluster, workload);
        assertThat(workload.history().count(Operation.Outcome.OK)).isPositive();
    }

    private void flappingChangesNothing() {
        Configuration before = configuration();
        SimulatedMachine voter = anyVoter();
        for (int i = 0; i < 5; i++) {
            flap(voter);
            time.runFor(3 * timeoutNanos);
        }
        await("a leader", this::isRepaired);
        assertThat(configuration()).isEqualTo(before);
    }

    private void deadVoterIsReplaced() {
        long before = configuration().index();
        SimulatedMachine dead = anyVoter();
        dead.losePower();
        disturbChangeAfter(before);
        await("the replacement", () -> isRepaired() && !votes(dead));
        dead.boot();
    }

    private void wipedNodeIsReadmitted() {
        long before = configuration().index();
        SimulatedMachine wiped = random.chance(0.7) ? anyVoter() : random.pick(cluster.machines());
        ReplicaId old = configuration().membership().on(wiped.node());
        // The group must survive the loss, so every node first learns the current membership.
        await(
                "the membership spreads",
                () ->
                        cluster.machines().stream()
                                .map(each -> each.group().members())
                                .allMatch(known -> known != null && known.index() >= before));
        wiped.rebuild();
        wiped.boot();
        disturbChangeAfter(before);
        await("the readmission", () -> isRepaired() && !configuration().membership().contains(old));
    }

    /** Restarts or isolates the leader as soon as it has begun a change. */
    private void disturbChangeAfter(long index) {
        await("a change", () -> configuration() != null && configuration().index() > index);
        SimulatedMachine leader = cluster.leader();
        if (random.nextBoolean()) {
            leader.losePower();
            leader.boot();
        } else {
            flap(leader);
        }
        flap(random.pick(cluster.machines()));
    }

    private void flap(SimulatedMachine machine) {
        List<NodeId> others = new ArrayList<>(cluster.nodes());
        others.remove(machine.node());
        cluster.network().partition(List.of(machine.node()), others);
        time.runFor(random.nextLong(10 * timeoutNanos));
        cluster.network().mendAll();
    }

    private void await(String what, BooleanSupplier done) {
        assertThat(time.runUntil(done, 400 * timeoutNanos))
                .as(() -> what + ": " + configuration() + RaftSimulation.status(cluster) + plan)
                .isTrue();
    }

    /** Returns the leader's configuration, or null, after checking the number of voters. */
    private Configuration configuration() {
        SimulatedMachine leader = cluster.leader();
        Configuration now = leader == null ? null : leader.group().members();
        if (now != null
                && now.membership().voters().size() + now.membership().joining().size() != 3) {
            throw new AssertionError("the number of voters changed: " + now);
        }
        return now;
    }

    private boolean isRepaired() {
        Configuration now = configuration();
        return now != null
                && now.committed()
                && !now.membership().isJoint()
                && now.membership().voters().size() == 3
                && now.membership().learners().size() == 2;
    }

    private boolean votes(SimulatedMachine machine) {
        Membership now = configuration().membership();
        return now.isVoter(now.on(machine.node()));
    }

    private SimulatedMachine anyVoter() {
        return random.pick(cluster.machines().stream().filter(this::votes).toList());
    }
}
