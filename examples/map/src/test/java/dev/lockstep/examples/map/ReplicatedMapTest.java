package dev.lockstep.examples.map;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class ReplicatedMapTest {
    private static final Path SOURCE =
            Path.of("src/main/java/dev/lockstep/examples/map/ReplicatedMap.java");

    @RaftClusterTest(nodes = 3)
    void mapSurvivesRestartAndMembershipChanges(RaftCluster cluster) {
        cluster.options(RaftOptions.defaults().with().keptLogBytes(0).build());
        ReplicatedMap first = new ReplicatedMap(cluster.host("n1"));
        ReplicatedMap second = new ReplicatedMap(cluster.host("n2"));
        ReplicatedMap third = new ReplicatedMap(cluster.host("n3"));
        assertThat(first.put("sea", "Baltic")).isEmpty();
        assertThat(second.get("sea")).isEqualTo("Baltic");

        cluster.kill("n1");
        assertThat(second.put("sea", "North = cold")).isEqualTo("Baltic");
        assertThat(third.put("lake", "")).isEmpty();
        cluster.start("n1");
        assertThat(new ReplicatedMap(cluster.host("n1")).get("sea")).isEqualTo("North = cold");

        // Compact every log, so that the new node needs a snapshot whichever node is the leader.
        cluster.nodes().forEach(node -> cluster.host(node).group("map").snapshot().join());
        ReplicatedMap fourth = new ReplicatedMap(cluster.host(cluster.add()));
        assertThat(fourth.get("sea")).isEqualTo("North = cold");
        assertThat(cluster.host("n4").group("map").status().snapshot()).isPositive();
        assertThat(fourth.put("sea", "")).isEqualTo("North = cold");
        cluster.waitUntil("n4 is a member", () -> second.members().contains("n4"));

        fourth.drop("n3");
        // The others can commit the change before it reaches the log of n4.
        cluster.waitUntil("n3 is no member", () -> !fourth.members().contains("n3"));
        assertThat(second.get("sea")).isEmpty();
    }

    @Test
    void exampleStaysWithinItsLineLimit() throws IOException {
        assertThat(Files.readAllLines(SOURCE)).hasSizeLessThanOrEqualTo(150);
    }
}
