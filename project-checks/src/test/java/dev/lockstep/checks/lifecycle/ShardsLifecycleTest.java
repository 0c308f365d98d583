package dev.lockstep.checks.lifecycle;

import static dev.lockstep.checks.lifecycle.Matrix.simulated;
import static dev.lockstep.checks.lifecycle.Matrix.simulatedWithDifferences;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Follows the runbooks of the shards guide that need no offline command, under load. */
@Tag("slow")
class ShardsLifecycleTest {
    /** Longer than an election, and than the time for which a host waits before it reports. */
    private static final Duration A_WHILE = Duration.ofSeconds(6);

    @TestFactory
    List<DynamicTest> rollingRestartFailsNoWrite() {
        return simulated(SetUp.SHARDS_JSON, LifecycleTest::rollingRestart);
    }

    @TestFactory
    List<DynamicTest> harmlessReleaseIsNeitherStoppedNorReported() {
        return simulated(SetUp.SHARDS_JSON, DeployTest::harmlessDeploy);
    }

    @TestFactory
    List<DynamicTest> faultyReleaseStopsAtTheFirstHost() {
        return simulatedWithDifferences(SetUp.SHARDS_JSON, DeployTest::faultyDeploy);
    }

    @TestFactory
    List<DynamicTest> commandSwitchesAllReplicasAndEndsRollback() {
        return simulatedWithDifferences(SetUp.SHARDS_JSON, VersionSwitchTest::recipe);
    }

    @TestFactory
    List<DynamicTest> hostThatLostItsDiskIsReadmittedByTheSameList() {
        return simulated(SetUp.SHARDS_JSON, ShardsLifecycleTest::lostDisk);
    }

    private static void lostDisk(Site site) throws IOException {
        for (String node : List.of("n1", "n4")) {
            destroy(site, node);
            site.start(node);
            assertThat(site.becomesReady(node, A_WHILE)).as("ready without a vote").isFalse();
            site.checkFindings(
                    List.of(
                            Alarm.on(site.running(), "shards", "DISK_LOST").optional(),
                            Alarm.on(List.of(node), "shards", "AMNESIA").optional(),
                            // It knows only the directory's founders, one of which no longer votes.
                            Alarm.on(List.of(node), "voters", "4 voters").optional(),
                            Alarm.on(List.of(node), "faults", "AMNESIA")));

            Placement.setHosts(site, "n2", "n1", "n3", "n4");
            site.checkHealthy();
        }
    }

    @TestFactory
    List<DynamicTest> deadHostIsReplacedUnderANewName() {
        return simulated(SetUp.SHARDS_JSON, ShardsLifecycleTest::replacement);
    }

    private static void replacement(Site site) throws IOException {
        destroy(site, "n1");
        site.peers.remove("n1");
        site.start("n6");
        site.awaitReady("n6");
        Placement.setHosts(site, "n2", "n3", "n4", "n6");
        site.checkHealthy();

        destroy(site, "n2");
        site.peers.remove("n2");
        Placement.setHosts(site, "n3", "n4", "n6");
    }

    private static void destroy(Site site, String node) throws IOException {
        site.destroy(node);
        site.write();
        site.checkFindings(site.alarmsWithout(node));
        site.compact();
    }

    @TestFactory
    List<DynamicTest> setGrowsToSixHostsAndShrinksToThree() {
        return simulated(SetUp.SHARDS_JSON, ShardsLifecycleTest::growthAndShrinking);
    }

    private static void growthAndShrinking(Site site) throws IOException {
        site.compact();
        site.peers.addAll(List.of("n5", "n6"));
        site.start("n5");
        site.start("n6");
        site.checkHealthy(); // ready, though without a shard
        Placement.setHosts(site, "n1", "n2", "n3", "n4", "n5", "n6");
        site.checkHealthy();

        Placement.setHosts(site, "n4", "n5", "n6");
        site.checkHealthy();
        for (String node : List.of("n1", "n2", "n3")) {
            site.stop(node);
            site.peers.remove(node);
        }
        site.checkHealthy();
        Runbook.restart(site, "n4"); // none of the first hosts is left in its peers
    }
}
