package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import com.example.inventory.Inventory.Add;
import com.example.inventory.Inventory.Available;
import com.example.inventory.Inventory.Count;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The samples of the guides to membership and groups, with nodes that fail. */
class MembersTest {
    private static final String NAME = "inventory";
    private static final List<NodeId> FIRST = Stream.of("n1", "n2", "n3").map(NodeId::of).toList();

    @AutoClose private final RaftCluster cluster = RaftCluster.simulated(3, 1);

    @BeforeEach
    void addFiveApples() {
        cluster.nodes().forEach(this::open);
        on("n1").awaitReady().join();
        on("n1").typed(Inventory.CODECS).propose(new Add("apple", 5)).join();
    }

    @Test
    void joinIsRepeatedAfterACrash() {
        String added = cluster.add();
        Members.joinAsVoter(cluster.host(added));
        cluster.kill(added);
        cluster.start(added);
        Members.joinAsVoter(cluster.host(added));

        cluster.kill("n1"); // the quorum of four voters now needs the new one
        assertFiveApples(added);
    }

    @Test
    void swapKeepsThreeVotersWhileTheNewNodeIsCutOff() {
        String added = addEmptyReplicaThatIsCutOff();
        cluster.later(
                Duration.ofSeconds(3),
                () -> {
                    assertThat(voters(on("n2"))).containsExactlyInAnyOrder("n1", "n2", "n3");
                    cluster.heal();
                });
        Members.moveTo(on("n2"), "n2", "n3", added);

        cluster.kill("n1");
        cluster.kill("n3");
        assertFiveApples(added);
    }

    @Test
    void moveKeepsThreeVotersWhileTheNewNodeIsCutOff() {
        String added = addEmptyReplicaThatIsCutOff();
        var moved =
                Regions.move(on("n2"), List.of(NodeId.of("n2"), NodeId.of("n3"), NodeId.of(added)));
        cluster.pass(Duration.ofSeconds(3));
        assertThat(voters(on("n2"))).containsExactlyInAnyOrder("n1", "n2", "n3");
        cluster.heal();
        cluster.join(moved);

        cluster.kill("n1");
        cluster.kill("n3");
        assertFiveApples(added);
    }

    @Test
    void moveKeepsThreeVotersWhileTheNewNodeCatchesUp() {
        FIRST.forEach(node -> cluster.host(node.value()).open("text", FIRST, new TextInventory()));
        RaftGroup group = Objects.requireNonNull(cluster.host("n2").group("text"));
        group.propose(Payload.of("apple 5")).join();
        String added = cluster.add();
        var sleeper = cluster.sleeper();
        var slow = new HookedInventory(command -> sleeper.accept(Duration.ofSeconds(20)));
        cluster.host(added).openWithoutBootstrap("text", slow);

        var moved =
                Regions.move(group, List.of(NodeId.of("n2"), NodeId.of("n3"), NodeId.of(added)));
        cluster.pass(Duration.ofSeconds(15));
        assertThat(voters(group)).containsExactlyInAnyOrder("n1", "n2", "n3");
        cluster.join(moved);
        assertThat(voters(group)).containsExactlyInAnyOrder("n2", "n3", added);
    }

    @Test
    void replacedNodeVotesAgainAfterItHasLostItsData() {
        on("n3").close();
        cluster.join(cluster.host("n3").removeThoughMember(NAME));
        RaftGroup empty = open("n3");
        cluster.pass(Duration.ofSeconds(5));
        assertThat(empty.status().fault()).extracting(Fault::code).isEqualTo(Fault.Code.AMNESIA);

        Members.replace(empty, "n3");
        cluster.kill("n1");
        assertFiveApples("n3");
    }

    @Test
    void newGroupIsPendingUntilItsLastHostOpensIt() {
        var ready = Regions.open(cluster.host("n1"), "north", FIRST).awaitReady();
        Regions.open(cluster.host("n2"), "north", FIRST);
        cluster.kill("n3");
        cluster.pass(Duration.ofSeconds(3));
        assertThat(ready).isNotDone();
        assertFiveApples("n1");

        cluster.start("n3");
        var north = Regions.open(cluster.host("n3"), "north", FIRST).typed(Stock.CODECS);
        assertThat(north.propose(new Stock.Add("tea", 1)).join()).isEqualTo(1);
    }

    private String addEmptyReplicaThatIsCutOff() {
        String added = cluster.add();
        cluster.host(added).openWithoutBootstrap(NAME, new Inventory());
        cluster.isolate(added);
        return added;
    }

    private RaftGroup open(String node) {
        return cluster.host(node).open(NAME, FIRST, new Inventory());
    }

    private RaftGroup on(String node) {
        return Objects.requireNonNull(cluster.host(node).group(NAME));
    }

    private static List<String> voters(RaftGroup group) {
        return group.members().membership().voters().stream()
                .map(voter -> voter.node().value())
                .toList();
    }

    private void assertFiveApples(String node) {
        assertThat(on(node).typed(Inventory.CODECS).read(new Count("apple")).join())
                .isEqualTo(new Available(5));
    }
}
