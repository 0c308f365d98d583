package dev.lockstep.checks.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.node.RaftGroup;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Deploys a {@link Release} onto new hosts, in every {@link SetUp} and under load. */
@Tag("slow")
class ReplacementDeployTest {
    @TestFactory
    List<DynamicTest> harmlessReleaseReplacesHosts() {
        return Matrix.simulated(
                SetUp.THREE_HOSTS_JSON,
                site -> {
                    swap(site, "n1", "n6");
                    swap(site, "n2", "n7");
                    DeployTest.checkAllWereComparedAndAgree(site);
                });
    }

    private static void swap(Site site, String old, String successor) throws IOException {
        site.compact();
        start(site, successor, Release.HARMLESS);
        List<String> groups = site.groupsOf(old);
        groups.forEach(group -> Runbook.add(site, group, successor));
        site.awaitReady(successor);
        site.expectUnready(old);
        groups.forEach(group -> Runbook.remove(site, group, old));
        retire(site, old);
    }

    @TestFactory
    List<DynamicTest> setVotersSurvivesTheLossOfItsLeader() {
        return Matrix.simulated(SetUp.THREE_HOSTS_ROCKSDB, ReplacementDeployTest::swapInOneCall);
    }

    private static void swapInOneCall(Site site) throws IOException {
        // Beside a witness, one full voter must stay.
        Map<String, String> successors =
                site.witnesses.isEmpty() ? Map.of("n1", "n6", "n2", "n7") : Map.of("n1", "n6");
        site.compact();
        if (!site.join(site.replica("a").awaitLeader()).value().equals("n1")) {
            Runbook.transfer(site, "a", "n1");
        }
        RaftGroup caller = site.host("n2").group("a");
        List<NodeId> wanted = new ArrayList<>();
        caller.members().membership().voters().forEach(voter -> wanted.add(voter.node()));
        for (String old : new TreeSet<>(successors.keySet())) {
            start(site, successors.get(old), Release.HARMLESS);
            site.node(successors.get(old)).open("a", site.voters.get("a"));
            wanted.set(wanted.indexOf(NodeId.of(old)), NodeId.of(successors.get(old)));
        }

        var call = caller.setVoters(wanted);
        site.await(
                "the learners are added",
                () -> !caller.members().membership().learners().isEmpty());
        assertThat(caller.members().membership().voters()).hasSameSizeAs(wanted);
        site.expectUnready("n1");
        site.expectUnready("n2");
        site.node("n1").kill();
        site.await("the call ends", call::isDone);
        site.start("n1");
        if (call.isCompletedExceptionally()) { // its attempt was with the lost leader
            site.join(caller.setVoters(wanted));
        }

        successors.keySet().forEach(old -> site.expectRemoval("a", old));
        site.voters.get("a").addAll(successors.values());
        successors.keySet().forEach(old -> Runbook.delete(site, "a", old));
    }

    @TestFactory
    List<DynamicTest> faultyReleaseGetsNoVote() {
        return Matrix.simulatedWithDifferences(
                SetUp.WITNESS_ROCKSDB,
                site -> {
                    startFaulty(site);
                    site.node("n6").open("a", site.voters.get("a"));
                    site.join(
                            site.replica("a")
                                    .changeMembers(
                                            MembershipChange.builder().addVoter("n6").build()));
                    site.node("n6").join("b");
                    site.await("both replicas differ", () -> differingGroups(site) == 2);
                    checkHasNoVote(site);

                    retire(site, "n6");
                    List.of("a", "b").forEach(group -> Runbook.remove(site, group, "n6"));
                });
    }

    @TestFactory
    List<DynamicTest> harmlessReleaseTakesOverAllShards() {
        return Matrix.simulated(
                SetUp.SHARDS_JSON,
                site -> {
                    site.compact();
                    site.peers.addAll(List.of("n5", "n6", "n7"));
                    for (String node : List.of("n5", "n6", "n7")) {
                        start(site, node, Release.HARMLESS);
                    }
                    site.checkHealthy();
                    Placement.setHosts(site, "n5", "n6", "n7");
                    site.checkHealthy();
                    for (String node : Placement.FIRST_HOSTS) {
                        retire(site, node);
                    }
                    DeployTest.checkAllWereComparedAndAgree(site);
                });
    }

    @TestFactory
    List<DynamicTest> faultyReleaseGetsNoShardAndTheFormerListUndoesItsMoves() {
        return Matrix.simulatedWithDifferences(
                SetUp.SHARDS_JSON,
                site -> {
                    startFaulty(site);
                    assertThat(site.becomesReady("n6", Duration.ofSeconds(30))).isTrue();
                    site.join(site.node("n2").shards().setHosts(List.of("n2", "n3", "n4", "n6")));
                    site.await("a replica differs", () -> differingGroups(site) > 0);
                    checkHasNoVote(site);

                    Placement.setHosts(site, "n1", "n2", "n3", "n4");
                    retire(site, "n6");
                });
    }

    private static void startFaulty(Site site) throws IOException {
        site.compact();
        site.write(); // the new release replays this after the snapshot
        start(site, "n6", Release.FAULTY);
    }

    private static void start(Site site, String node, Release release) throws IOException {
        site.node(node).release = release;
        site.start(node);
    }

    private static void retire(Site site, String node) throws IOException {
        site.stop(node);
        site.peers.remove(node);
    }

    private static long differingGroups(Site site) {
        return site.running().stream()
                .flatMap(node -> site.host(node).groups().stream())
                .filter(group -> group.promotionWaits().containsValue(PromotionWait.DIFFERS))
                .count();
    }

    private static void checkHasNoVote(Site site) {
        site.pass(Duration.ofSeconds(5));
        site.voters.forEach(
                (group, expected) ->
                        assertThat(site.replica(group).members().membership().voters())
                                .map(voter -> voter.node().value())
                                .as("voters of %s", group)
                                .doesNotContain("n6")
                                .hasSameSizeAs(expected));
        site.checkData();
    }
}
