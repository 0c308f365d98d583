package dev.lockstep.checks.lifecycle;

import static dev.lockstep.checks.lifecycle.Matrix.simulated;
import static dev.lockstep.checks.lifecycle.Matrix.simulatedWithDifferences;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.node.RaftGroup;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Deploys a {@link Release} and rolls it back, in every {@link SetUp} and under load. */
class DeployTest {
    /** Longer than the interval of comparisons. */
    private static final Duration A_WHILE = Duration.ofSeconds(2);

    /** Longer than an election and the new leader's wait for a missing voter. */
    private static final Duration OUTAGE = Duration.ofSeconds(6);

    private static final Duration PROBE_INTERVAL = Duration.ofMillis(500);

    @TestFactory
    @Tag("slow")
    List<DynamicTest> harmlessReleaseIsNeitherStoppedNorReported() {
        return simulated(SetUp.THREE_HOSTS_JSON, DeployTest::harmlessDeploy);
    }

    static void harmlessDeploy(Site site) throws IOException {
        for (Release release : List.of(Release.HARMLESS, Release.FIRST)) {
            for (String node : site.running()) {
                assertThat(Runbook.deploy(site, node, release)).as("ready%s", site).isTrue();
                checkAllWereComparedAndAgree(site);
                site.write();
                site.pass(A_WHILE);
                checkAllWereComparedAndAgree(site);
                site.compact(); // the next host needs a snapshot, of either release
            }
            site.checkHealthy();
        }
        assertThat(site.writes.failed()).isEmpty();
    }

    /** Unlike {@link Site#checkFindings}, this does not wait for a false alarm to end. */
    static void checkAllWereComparedAndAgree(Site site) {
        for (String node : site.running()) {
            assertThat(site.host(node).findings())
                    .filteredOn(each -> List.of("faults", "comparison").contains(each.check()))
                    .as("findings of %s", node)
                    .allMatch(each -> each.severity() == HostFinding.Severity.OK);
        }
    }

    @TestFactory
    List<DynamicTest> faultyReleaseStopsAtTheFirstHost() {
        return simulatedWithDifferences(SetUp.WITNESS_ROCKSDB, DeployTest::faultyDeploy);
    }

    static void faultyDeploy(Site site) throws IOException {
        site.compact(); // the new release starts from a snapshot of the old one
        assertThat(Runbook.deploy(site, "n1", Release.FAULTY)).as("ready%s", site).isFalse();
        probe(site, A_WHILE);
        checkHeld(site);

        restartGoodHost(site);
        checkHeld(site);

        rollBack(site);
    }

    /** Checks that n1 alone is at fault, and that the others serve correct data. */
    private static void checkHeld(Site site) {
        boolean halts = site.witnesses.isEmpty();
        assertThat(site.host("n1").findings())
                .extracting(HostFinding::code)
                .contains(halts ? "STATE_DIVERGED" : "STATES_DIFFER");
        for (String group : site.groupsOf("n1")) {
            assertThat(site.join(site.writes.read(site.host("n1").group(group))))
                    .as("n1 answers a read of group %s", group)
                    .isFalse();
        }
        site.write();
        site.checkData();
    }

    /** The groups that n1 and n2 share cannot serve meanwhile, and must not turn to n1's state. */
    private static void restartGoodHost(Site site) throws IOException {
        List<String> others = site.running().stream().filter(node -> !node.equals("n1")).toList();
        others.forEach(site::expectUnready);
        site.stop("n2");
        probe(site, OUTAGE);
        site.start("n2");
        probe(site, A_WHILE);
        others.forEach(site::awaitReady);
    }

    /**
     * Writes and reads through every replica of n1's groups, like clients that ignore readiness.
     */
    private static void probe(Site site, Duration time) {
        for (long left = time.dividedBy(PROBE_INTERVAL); left > 0; left--) {
            String group = site.groupsOf("n1").get((int) left % site.groupsOf("n1").size());
            for (String node : site.full(site.voters.get(group))) {
                if (site.node(node).isRunning()) {
                    RaftGroup replica = site.host(node).group(group);
                    var unusedWrite = site.writes.send(replica);
                    var unusedRead = site.writes.read(replica);
                }
            }
            assertThat(site.becomesReady("n1", PROBE_INTERVAL)).as("n1 is ready").isFalse();
        }
    }

    /** A halt outlasts the rollback, and so does the effect on a store. A replayed log does not. */
    private static void rollBack(Site site) throws IOException {
        boolean needsReset = site.witnesses.isEmpty() || site.node("n1").hasStores();
        site.stop("n1");
        site.node("n1").release = Release.FIRST;
        site.start("n1");
        assertThat(site.becomesReady("n1", A_WHILE)).as("ready%s", site).isEqualTo(!needsReset);
        if (needsReset) {
            checkHeld(site);
            site.groupsOf("n1").forEach(group -> Runbook.reset(site, group, "n1"));
        }
    }
}
