package dev.lockstep.examples.bank;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlacementTest {
    @Test
    void addedShardTakesItsShareAndMovesNothingElse() {
        Placement four = new Placement(Placement.SHARDS.subList(0, 4));
        Placement five = new Placement(Placement.SHARDS);
        assertThat(
                        IntStream.range(0, 1_000)
                                .mapToObj(i -> "account-" + i)
                                .filter(name -> !four.shardOf(name).equals(five.shardOf(name)))
                                .map(five::shardOf))
                .hasSizeBetween(150, 250)
                .containsOnly("shard-5");
    }

    @Test
    void storedShardThatIsAssignedElsewhereIsReported(@TempDir Path directory) throws IOException {
        try (RaftCluster cluster = RaftCluster.simulated(1, 1);
                Ledger own = new Ledger(directory.resolve("shard-1"));
                Ledger other = new Ledger(directory.resolve("shard-2"))) {
            cluster.host("n1").open("shard-1", own).awaitLeader().join();
            cluster.host("n1").open("shard-2", other).awaitLeader().join();
            cluster.kill("n1");
            cluster.start("n1");

            assertThat(cluster.host("n1").unopened()).hasSize(2);
            assertThat(HostedShards.misplaced(cluster.host("n1"))).containsExactly("shard-2");
        }
    }
}
