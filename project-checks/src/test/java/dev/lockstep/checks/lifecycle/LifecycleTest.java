package dev.lockstep.checks.lifecycle;

import static dev.lockstep.checks.lifecycle.Matrix.simulated;
import static dev.lockstep.checks.lifecycle.Site.and;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.MembershipChange;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Follows the runbooks that need no offline command, in every {@link SetUp} and under load. */
class LifecycleTest {
    /** Longer than an election, and than the time for which a host waits before it reports. */
    private static final Duration A_WHILE = Duration.ofSeconds(6);

    @TestFactory
    List<DynamicTest> rollingRestartFailsNoWrite() {
        return simulated(SetUp.WITNESS_ROCKSDB, LifecycleTest::rollingRestart);
    }

    static void rollingRestart(Site site) throws IOException {
        for (String node : site.running()) {
            Runbook.shutDown(site, node);
            site.write();
            site.checkFindings(site.alarmsWithout(node));
            site.compact();
            site.start(node);
            site.checkHealthy();
        }
        assertThat(site.writes.failed()).isEmpty();
    }

    @TestFactory
    List<DynamicTest> hostThatLostItsDiskIsReadmitted() {
        return simulated(SetUp.THREE_HOSTS_ROCKSDB, LifecycleTest::lostDisk);
    }

    private static void lostDisk(Site site) throws IOException {
        for (String node : List.of("n1", "n3")) {
            site.destroy(node);
            site.write();
            site.checkFindings(site.alarmsWithout(node));
            site.compact();

            site.start(node);
            site.pass(A_WHILE);
            assertThat(site.host(node).health().isReady()).as("ready without a vote").isFalse();
            site.checkFindings(
                    and(
                            site.alarmsWithoutVoteOf(node),
                            Alarm.on(List.of(node), "faults", "AMNESIA")));

            for (String group : site.groupsOf(node)) {
                Runbook.admit(site, group, node, MembershipChange.builder().replace(node));
            }
            site.checkHealthy();
        }
    }

    @TestFactory
    List<DynamicTest> deadHostIsReplacedUnderANewName() {
        return simulated(SetUp.WITNESS_JSON, LifecycleTest::replacement);
    }

    private static void replacement(Site site) throws IOException {
        replace(site, "n1", "n6");
        site.checkHealthy();
        replace(site, "n3", "n7");
    }

    private static void replace(Site site, String dead, String successor) throws IOException {
        site.destroy(dead);
        site.write();
        site.checkFindings(site.alarmsWithout(dead));
        site.compact();
        site.peers.remove(dead);
        if (site.witnesses.contains(dead)) {
            replaceWitness(site, dead, successor);
            return;
        }
        site.start(successor);
        for (String group : site.groupsOf(dead)) {
            Runbook.add(site, group, successor);
            Runbook.remove(site, group, dead);
        }
    }

    private static void replaceWitness(Site site, String dead, String successor)
            throws IOException {
        List<String> others = site.running();
        site.witnesses.add(successor);
        site.witnesses.remove(dead);
        site.start(successor);
        site.pass(A_WHILE);
        assertThat(site.host(successor).health().isReady()).as("ready without a vote").isFalse();

        for (String group : site.groupsOf(dead)) {
            site.expectRemoval(group, dead);
            Runbook.admit(
                    site,
                    group,
                    successor,
                    MembershipChange.builder().remove(dead).addWitness(successor));
        }
        site.awaitReady(successor);
        site.checkFindings(List.of(Alarm.on(others, "voters", dead + " is listed in witnesses")));
        for (String node : others) {
            for (String group : site.groupsOf(node)) { // the initial voters must be peers
                site.node(node).openAtStart(group, site.voters.get(group));
            }
            Runbook.restart(site, node);
        }
    }

    @TestFactory
    List<DynamicTest> groupsGrowToFiveVotersAndShrinkToThree() {
        return simulated(SetUp.THREE_HOSTS_JSON, LifecycleTest::growthAndShrinking);
    }

    private static void growthAndShrinking(Site site) throws IOException {
        List<String> groups = site.groupsOf("n1");
        site.compact();
        site.start("n6");
        groups.forEach(group -> Runbook.join(site, group, "n6"));
        site.awaitReady("n6");
        checkFourVoters(site);
        site.start("n7");
        groups.forEach(group -> Runbook.join(site, group, "n7"));
        site.checkHealthy();

        retire(site, "n1");
        checkFourVoters(site);
        retire(site, "n7");
    }

    private static void checkFourVoters(Site site) {
        List<String> affected =
                Stream.concat(Stream.of("n6"), site.partnersOf("n6").stream()).toList();
        site.checkFindings(List.of(Alarm.on(affected, "voters", "4 voters")));
    }

    private static void retire(Site site, String node) throws IOException {
        site.expectUnready(node);
        site.groupsOf(node).forEach(group -> Runbook.remove(site, group, node));
        site.stop(node);
        site.peers.remove(node);
    }

    @TestFactory
    List<DynamicTest> replicaMovesBackAndForthBetweenServingHosts() {
        return simulated(SetUp.FIVE_HOSTS_JSON, LifecycleTest::moves);
    }

    private static void moves(Site site) throws IOException {
        site.start("n6");
        Runbook.move(site, "b", "n2", "n6");
        site.checkHealthy();

        Runbook.move(site, "a", "n1", "n6");
        Runbook.move(site, "a", "n6", "n1");
        Runbook.move(site, "a", "n1", "n6");
        site.checkHealthy();

        Runbook.join(site, "a", "n1"); // the log still names the former replica of n1
        site.compact();
        Runbook.remove(site, "a", "n6");
        Runbook.delete(site, "a", "n6");
        Runbook.move(site, "a", "n1", "n6");
    }

    @TestFactory
    List<DynamicTest> hostLearnsOfAMoveThatItMissed() {
        return simulated(SetUp.FIVE_HOSTS_ROCKSDB, LifecycleTest::moveWhileDown);
    }

    private static void moveWhileDown(Site site) throws IOException {
        Runbook.shutDown(site, "n1");
        site.start("n6");
        Runbook.add(site, "a", "n6");
        Runbook.remove(site, "a", "n1");
        site.awaitReady("n6");
        Runbook.transfer(site, "a", "n6"); // this leader has never replicated to n1
        site.pass(A_WHILE);

        site.start("n1");
        Runbook.delete(site, "a", "n1");
    }
}
