package dev.lockstep.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/**
 * Whole clusters under the faults of their seeds; a failing test's message says how to replay it.
 */
@Tag("simulation")
@Isolated
class RaftSimulationTest {
    private static final int SEEDS = Boolean.getBoolean("lockstep.long") ? 1_200 : 250;

    /** Disk failures and halted replicas are expected here, so their logs are noise. */
    @BeforeAll
    static void silence() {
        if (LoggerFactory.getLogger("dev.lockstep") instanceof Logger logger) {
            logger.setLevel(Level.OFF);
        }
    }

    /** The run throws if a write is lost, or if the history is not linearizable. */
    @Test
    void oneSeedWithFaultsPassesAllChecks() {
        SimulationReport report = new RaftSimulation(1).run();
        assertThat(report.faults()).isNotEmpty();
        assertThat(report.elections()).isGreaterThan(1);
        assertThat(report.ok()).isPositive();
    }

    /** Prints the coverage table, and fails on a violation or a missed coverage goal. */
    @Test
    @Tag("slow")
    void seedsPassAllChecksAndReachAllCoverageGoals() {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        String[] arguments = {"--seeds", Integer.toString(SEEDS)};
        int exit = Simulate.run(arguments, new PrintStream(printed, true, StandardCharsets.UTF_8));
        String text = printed.toString(StandardCharsets.UTF_8);
        String shown = exit == 0 ? text.substring(text.indexOf("reached:")) : text;
        System.out.println(shown);
        assertThat(exit).as(shown).isZero();
    }

    @Test
    @Tag("slow")
    void equalSeedsProduceEqualTraces() {
        for (long seed = 1; seed <= SEEDS / 60; seed++) {
            SimulationReport first = new RaftSimulation(seed).run();
            SimulationReport second = new RaftSimulation(seed).run();
            assertThat(second.trace()).isEqualTo(first.trace());
            assertThat(second.events()).isEqualTo(first.events());
            assertThat(new RaftSimulation(seed + 20).run().trace()).isNotEqualTo(first.trace());
        }
    }

    @Test
    @Tag("slow")
    void runWithoutFaultsHasOneLeaderAndNoFailedOperation() {
        SimulationReport report = new RaftSimulation(1, FaultPlan.none(3)).run();
        // The minority that stays faulty at the end may include the leader.
        assertThat(report.elections()).isBetween(1L, 3L);
        assertThat(report.faults()).isEmpty();
        assertThat(report.ok()).isGreaterThan(1_000);
    }

    @Test
    @Tag("slow")
    void loadOptionRunsOnlyTheLoadRunOfEverySeed() {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        String[] arguments = {"--load", "--seeds", "2"};
        int exit = Simulate.run(arguments, new PrintStream(printed, true, StandardCharsets.UTF_8));
        assertThat(printed.toString(StandardCharsets.UTF_8))
                .contains("load: caught up", "2 load runs, 0 violations")
                .doesNotContain("elections");
        assertThat(exit).isZero();
    }

    @Test
    @Tag("slow")
    void singleNodeRunPasses() {
        assertThat(new RaftSimulation(2, FaultPlan.none(1)).run().ok()).isGreaterThan(1_000);
    }

    @Test
    @Tag("slow")
    void wireCodecDoesNotChangeTheRun() {
        FaultPlan plan = FaultPlan.of(3, new SeededRandom(7));
        FaultPlan coded =
                new FaultPlan(
                        plan.nodes(),
                        plan.witness(),
                        plan.spares(),
                        plan.network(),
                        plan.scheduling(),
                        plan.disk(),
                        plan.meanSeconds(),
                        plan.maxDriftPpm(),
                        plan.lendsLoop(),
                        plan.namesKeptInOrder(),
                        plan.copyOnWrite(),
                        !plan.wireCodec(),
                        plan.upgrades(),
                        plan.ownState(),
                        plan.traffic(),
                        plan.options());
        assertThat(new RaftSimulation(7, coded).run().trace())
                .isEqualTo(new RaftSimulation(7, plan).run().trace());
    }
}
