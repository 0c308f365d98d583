package dev.lockstep.raft.shards;

import static dev.lockstep.raft.shards.SimulatedHosts.nodes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.shards.ShardStatus.Reason;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A set is founded once, whatever interrupts its first start or empties its first hosts. */
class FoundingTest {
    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2", "n1 n2 n3"})
    @Tag("slow")
    void firstStartSurvivesACrashAfterAnyWrite(String crashed) {
        List<String> victims = List.of(crashed.split(" "));
        boolean founded = false;
        for (int syncs = 0; !founded; syncs++) {
            SimulatedHosts hosts = new SimulatedHosts(1, 1);
            nodes(1, 3).forEach(node -> hosts.start(node, nodes(1, 3)));
            var faults = hosts.disk(victims.get(0)).faults();
            long target = faults.operations() + syncs;
            hosts.time.runUntil(() -> faults.operations() >= target, TimeUnit.SECONDS.toNanos(5));
            founded = hosts.shards("n3").status().isSettled();
            victims.forEach(hosts::crash);
            hosts.heal();

            assertThat(hosts.settle("n3").shards().get(0).voters()).hasSize(3);
        }
    }

    @Test
    void hostThatRestartsWhileItWaitsForTheOthersStillFounds() {
        SimulatedHosts hosts = new SimulatedHosts(2, 1);
        hosts.start("n1", nodes(1, 3));
        hosts.start("n2", nodes(1, 3));
        hosts.pass(5000);
        assertThat(hosts.alarms()).isNotEmpty().allMatch(alarm -> alarm.contains("[n3]"));
        hosts.all().forEach(hosts::crash);

        assertThat(hosts.found(3).held("n3")).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6})
    void hostsWithLongerPeerListsMayStartDuringTheFounding(int seed) {
        SimulatedHosts hosts = new SimulatedHosts(seed, 1);
        Random random = new Random(seed);
        List<Integer> order = new ArrayList<>(List.of(1, 2, 3, 4, 5));
        Collections.shuffle(order, random);
        for (int node : order) {
            hosts.start("n" + node, nodes(1, Math.max(node, 3)));
            hosts.pass(random.nextInt(seed % 2 == 0 ? 10 : 2000));
        }

        hosts.all().forEach(node -> hosts.join(hosts.shards(node).awaitReady()));
        assertThat(hosts.settle("n5").hosts()).hasSize(3);
    }

    @Test
    void foundersThatListEachOtherButDisagreeHalt() {
        SimulatedHosts hosts = new SimulatedHosts(1, 1);
        hosts.start("n1", nodes(1, 3));
        hosts.start("n2", nodes(1, 4));
        hosts.pass(3000);

        assertThat(hosts.alarms()).anyMatch(alarm -> alarm.contains("FOUNDING_MISMATCH"));
    }

    @Test
    void peersThatDoNotRunTheSetDoNotPreventIt() {
        SimulatedHosts hosts = onFirstThreeOfSix(3);
        nodes(1, 3).forEach(node -> hosts.start(node, nodes(1, 6)));
        hosts.pass(5000);
        nodes(4, 6).forEach(node -> hosts.startHost(node, nodes(1, 6)));

        assertThat(hosts.settle("n1").shards()).hasSize(1);
    }

    @Test
    @Tag("slow")
    void emptiedInitialHostsWaitForPeersThatHaveYetToStartTheSet() {
        SimulatedHosts hosts = movedAwayFromTheInitialHosts();
        nodes(4, 6).forEach(hosts::crash);
        nodes(1, 3).forEach(hosts::wipe);
        nodes(1, 3).forEach(hosts::start);
        hosts.pass(10_000);
        nodes(4, 6).forEach(hosts::startHost);
        hosts.pass(5000);
        nodes(4, 6).forEach(hosts::crash);
        hosts.pass(10_000);
        assertThat(nodes(1, 3)).allMatch(node -> hosts.held(node).isEmpty());

        hosts.heal();

        assertServesAfterMovingBack(hosts);
    }

    @Test
    void restoreSurvivesThatTheEmptyInitialHostsStartFirst(@TempDir Path files) throws IOException {
        SimulatedHosts hosts = movedAwayFromTheInitialHosts();
        List<SimulatedBackup> backups = new ArrayList<>();
        for (int shard = -1; shard < hosts.count; shard++) {
            Path file = files.resolve(hosts.groupName(shard));
            backups.add(SimulatedBackup.save(hosts.join(hosts.leader(shard).backup()), file));
        }
        hosts.restore(backups, List.of());
        nodes(1, 3).forEach(hosts::start);
        hosts.pass(10_000);

        hosts.heal();

        assertServesAfterMovingBack(hosts);
    }

    private static SimulatedHosts onFirstThreeOfSix(long seed) {
        SimulatedHosts hosts = new SimulatedHosts(seed, 1);
        hosts.set =
                node -> Shards.builder("s", 1).initialHosts(nodes(1, 3)).machine(g -> new Tally());
        return hosts;
    }

    private static SimulatedHosts movedAwayFromTheInitialHosts() {
        SimulatedHosts hosts = onFirstThreeOfSix(4).found(6);
        hosts.join(hosts.leader(0).propose(Payload.of(7)));
        hosts.move("n4", nodes(4, 6));
        hosts.pass(2000);
        return hosts;
    }

    private static void assertServesAfterMovingBack(SimulatedHosts hosts) {
        hosts.await("all are ready", () -> hosts.all().stream().allMatch(hosts::isReady));
        hosts.move("n4", nodes(1, 3));
        hosts.pass(3000);
        assertThat(hosts.join(hosts.leader(0).read(Payload.EMPTY)).asString()).isEqualTo("7");
    }

    @Test
    void newHostsFoundNothingWhileTheOldOnesAreDown() {
        SimulatedHosts hosts = new SimulatedHosts(5, 2).found(3);
        hosts.all().forEach(hosts::crash);
        nodes(4, 6).forEach(node -> hosts.start(node, nodes(1, 6)));
        hosts.pass(15_000);
        assertThat(nodes(4, 6)).allMatch(node -> hosts.held(node).isEmpty());

        hosts.heal();
        hosts.await("all are ready", () -> hosts.all().stream().allMatch(hosts::isReady));

        assertThat(hosts.move("n4", nodes(1, 6)).hosts()).allMatch(host -> host.replicas() == 1);
    }

    @Test
    void founderThatLosesItsDiskIsNamed() {
        SimulatedHosts hosts = new SimulatedHosts(6, 1);
        nodes(1, 3).forEach(node -> hosts.start(node, nodes(1, 3)));
        hosts.time.runUntil(() -> !hosts.held("n1").isEmpty(), TimeUnit.MINUTES.toNanos(1));
        hosts.wipe("n3");
        hosts.heal();
        hosts.pass(10_000);
        assertThat(hosts.shards("n1").status().moves())
                .anyMatch(m -> m.reason() == Reason.NOT_FOUNDED && m.detail().contains("n3"));

        assertThat(hosts.move("n1", nodes(1, 3)).shards().get(0).voters()).hasSize(3);
    }

    @Test
    void firstHostIsWarnedWhileItListsNoOtherPeer() {
        SimulatedHosts hosts = new SimulatedHosts(7, 1).found(1);
        assertThat(hosts.alarms()).isEmpty();
        hosts.add(2, 3).move("n1", nodes(1, 3));
        assertThat(hosts.alarms()).singleElement().asString().contains("n1 has no other peer");

        hosts.crash("n1");
        hosts.start("n1", nodes(1, 3));
        hosts.await("the warning ends", () -> hosts.alarms().isEmpty());
    }
}
