package dev.lockstep.checks.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.HeldBack;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.node.RaftGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * Follows "Changing an effect or an encoding" in the page on upgrading, and its repairs for a
 * release that has skipped the steps.
 */
@Tag("slow")
class VersionSwitchTest {
    /** Longer than the interval of comparisons. */
    private static final Duration A_WHILE = Duration.ofSeconds(2);

    @TestFactory
    List<DynamicTest> commandSwitchesAllReplicasAndEndsRollback() {
        return Matrix.simulatedWithDifferences(SetUp.WITNESS_ROCKSDB, VersionSwitchTest::recipe);
    }

    static void recipe(Site site) throws IOException {
        List<String> hosts = site.full(site.running());
        deploy(site, hosts, Release.SWITCHABLE);
        site.compact(); // the old release must read what the new one has stored
        deploy(site, List.of("n1"), Release.FIRST);
        site.pass(Duration.ofMillis(50)); // until the leaders hear that its trial is over
        checkHeldBack(site);
        Runbook.shutDown(site, "n1");
        checkHeldBack(site);
        start(site, "n1", Release.SWITCHABLE);
        site.awaitReady("n1");
        site.write();

        Runbook.shutDown(site, "n1"); // it misses the switch
        Map<String, Set<String>> free = new TreeMap<>();
        for (String group : site.voters.keySet()) {
            free.put(group, keys(site, site.replica(group), new Fees.ReadAll()));
            assertThat(enable(site, group)).hasSize(Fees.BATCH_ROWS);
        }
        site.write();
        checkOldReleaseHalts(site); // at the command in the log

        site.expectUnready("n2");
        site.node("n2").kill(); // in the middle of the conversion
        site.start("n2");
        site.awaitReady("n2");
        convert(site);
        site.checkData();
        site.compact();
        Runbook.shutDown(site, "n1");
        checkOldReleaseHalts(site); // at its snapshot or store

        site.pass(A_WHILE);
        DeployTest.checkAllWereComparedAndAgree(site);
        free.forEach((group, before) -> checkFees(site, group, before));
    }

    private static void checkHeldBack(Site site) {
        for (String group : site.groupsOf("n1")) {
            RaftGroup upgraded = replicas(site, group).get(0);
            assertThatThrownBy(
                            () ->
                                    site.join(
                                            upgraded.typed(Fees.CODECS)
                                                    .propose(new Fees.EnableV2())))
                    .hasCauseInstanceOf(HeldBack.class);
        }
    }

    /** Starts n1 on the old release, and then on the new one. */
    private static void checkOldReleaseHalts(Site site) throws IOException {
        start(site, "n1", Release.FIRST);
        assertThat(site.becomesReady("n1", A_WHILE)).as("ready%s", site).isFalse();
        for (String group : site.groupsOf("n1")) {
            RaftGroup replica = site.host("n1").group(group);
            assertThat(replica.status().fault())
                    .extracting(Fault::code)
                    .isEqualTo(Fault.Code.STATE_MACHINE_FAILED);
            assertThat(site.join(site.writes.read(replica))).as("answers").isFalse();
        }
        site.stop("n1");
        start(site, "n1", Release.SWITCHABLE);
        site.awaitReady("n1");
    }

    /** Checks that all replicas charge for the same writes, and for none before the switch. */
    private static void checkFees(Site site, String group, Set<String> free) {
        Set<String> written = keys(site, site.replica(group), new Fees.ReadAll());
        List<List<String>> charged = new ArrayList<>();
        for (RaftGroup replica : replicas(site, group)) {
            Set<String> all = keys(site, replica, new Fees.ReadFees());
            charged.add(written.stream().filter(all::contains).toList());
        }
        assertThat(charged).containsOnly(charged.get(0));
        assertThat(charged.get(0)).isNotEmpty().doesNotContainAnyElementsOf(free);
    }

    @TestFactory
    List<DynamicTest> pausedHashReturnsOnceTheRowsAreConverted() {
        return Matrix.simulatedWithDifferences(
                List.of(SetUp.THREE_HOSTS_ROCKSDB, SetUp.WITNESS_ROCKSDB),
                VersionSwitchTest::pausedHash);
    }

    private static void pausedHash(Site site) throws IOException {
        List<String> hosts = site.full(site.running());
        for (String node : hosts) {
            site.checkData();
            site.compact();
            assertThat(Runbook.deploy(site, node, Release.PAUSED_HASH)).isTrue();
        }
        // The hash returns too early, and a rollback alone does not clear the replica.
        assertThat(Runbook.deploy(site, "n1", Release.SWITCHABLE)).isTrue();
        assertThat(Runbook.deploy(site, "n2", Release.SWITCHABLE)).as("ready%s", site).isFalse();
        assertThat(Runbook.deploy(site, "n2", Release.PAUSED_HASH)).isFalse();
        assertThat(site.host("n2").findings())
                .extracting(HostFinding::code)
                .contains("STATES_DIFFER");
        site.node("n2").comparesOnOpen = false;
        assertThat(Runbook.deploy(site, "n2", Release.PAUSED_HASH)).isTrue();
        site.node("n2").comparesOnOpen = true;
        assertThat(Runbook.deploy(site, "n1", Release.PAUSED_HASH)).isTrue();

        convert(site);
        for (String node : hosts) {
            assertThat(Runbook.deploy(site, node, Release.SWITCHABLE)).as("ready%s", site).isTrue();
        }
        site.pass(A_WHILE);
        DeployTest.checkAllWereComparedAndAgree(site);
    }

    @TestFactory
    List<DynamicTest> groupThatARaisedHashVersionHasSplitIsRestoredFromOneReplica() {
        return Matrix.real(
                List.of(SetUp.THREE_HOSTS_JSON, SetUp.WITNESS_ROCKSDB),
                VersionSwitchTest::raisedHash);
    }

    private static void raisedHash(Site site, RealMachines machines) throws IOException {
        List<String> all = site.running();
        site.stop("n1");
        start(site, "n1", Release.RAISED_HASH);
        site.awaitReady("n1");
        Map<String, Set<String>> kept = new TreeMap<>();
        for (String group : site.voters.keySet()) {
            RaftGroup replica = site.host("n1").group(group);
            do { // only n1 charges fees, unless it receives the write in a snapshot
                site.write(() -> replica);
                kept.put(group, keys(site, replica, new Fees.ReadFees()));
            } while (kept.get(group).isEmpty());
        }

        site.compact();
        Path set = machines.directory("n1").resolveSibling("kept");
        machines.lockstep("backup --all-groups --node n1", set).exits(0);
        all.forEach(site::expectUnready);
        for (String node : all) {
            site.destroy(node);
            site.node(node).release = Release.RAISED_HASH;
        }
        machines.cluster = "restored";
        for (String node : site.full(all)) {
            String voters = "--voters " + String.join(",", site.full(all));
            RecoveryTest.restore(machines, node, voters, List.of(set)).exits(0);
        }
        RecoveryTest.startRestored(site, machines, all);
        kept.forEach(
                (group, fees) ->
                        assertThat(replicas(site, group))
                                .map(replica -> keys(site, replica, new Fees.ReadFees()))
                                .allSatisfy(each -> assertThat(each).isNotEmpty().isEqualTo(fees)));
    }

    private static void deploy(Site site, List<String> hosts, Release release) throws IOException {
        for (String node : hosts) {
            assertThat(Runbook.deploy(site, node, release)).as("ready%s", site).isTrue();
            DeployTest.checkAllWereComparedAndAgree(site);
        }
    }

    private static void start(Site site, String node, Release release) throws IOException {
        site.node(node).release = release;
        site.start(node);
    }

    private static void convert(Site site) {
        for (String group : site.voters.keySet()) {
            while (!enable(site, group).isEmpty()) {
                site.write(group);
            }
        }
    }

    private static Map<String, Long> enable(Site site, String group) {
        return site.join(site.replica(group).typed(Fees.CODECS).propose(new Fees.EnableV2()))
                .byKey();
    }

    /** Returns the running full replicas that know version 2. */
    private static List<RaftGroup> replicas(Site site, String group) {
        return site.full(site.voters.get(group)).stream()
                .map(site::node)
                .filter(node -> node.isRunning() && node.release != Release.FIRST)
                .map(node -> node.host().group(group))
                .toList();
    }

    private static Set<String> keys(Site site, RaftGroup replica, Fees.Query query) {
        return site.join(replica.typed(Fees.CODECS).read(query)).byKey().keySet();
    }
}
