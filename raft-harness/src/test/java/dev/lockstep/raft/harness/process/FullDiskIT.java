package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.harness.client.NodeClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.exceptions.JedisDataException;

/**
 * Simulates a temporarily full disk by failing pwrite64, which writes the log, the snapshots and
 * the small files.
 *
 * <p>The server must report {@code DISK_FULL}, and then recover without a restart.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@SuppressWarnings("try") // what is injected lasts as long as the block
@Tag("long")
class FullDiskIT {
    private static final long WRITES = 50;

    @RegisterExtension private final ClusterExtension extension = new ClusterExtension();

    @ParameterizedTest
    @ValueSource(strings = {"ENOSPC", "EROFS"})
    void leaderWithFullDiskTransfersAndRecoversWithoutRestart(String error) throws Exception {
        ScriptedCluster cluster = extension.cluster();
        try (RecordedLoad load = cluster.startLoad()) {
            load.awaitProgress(cluster.nodes(), WRITES);
            ScriptedNode leader = cluster.awaitLeader();
            List<ScriptedNode> others = cluster.others(leader);
            try (ActiveFault full = leader.inject("pwrite64", "error=" + error)) {
                leader.awaitDiskFull();
                cluster.awaitLeader(others);
                load.awaitProgress(others, WRITES);
            }
            leader.awaitFreeSpace();
            cluster.transferTo(leader);
            load.awaitProgress(cluster.nodes(), WRITES);
            load.check(cluster.nodes());
        }
    }

    @Test
    void followerWithFullDiskCatchesUpWithoutRestart() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        try (RecordedLoad load = cluster.startLoad()) {
            load.awaitProgress(cluster.nodes(), WRITES);
            ScriptedNode follower = cluster.others(cluster.awaitLeader()).get(0);
            List<ScriptedNode> others = cluster.others(follower);
            try (ActiveFault full = follower.inject("pwrite64", "error=ENOSPC")) {
                follower.awaitDiskFull();
                takesNoSnapshot(follower);
                load.awaitProgress(others, WRITES);
            }
            follower.awaitFreeSpace();
            cluster.awaitCaughtUp(follower);
            load.awaitProgress(cluster.nodes(), WRITES);
            load.check(cluster.nodes());
        }
    }

    private static void takesNoSnapshot(ScriptedNode node) throws Exception {
        try (NodeClient client = node.client()) {
            assertThatThrownBy(() -> client.command("RAFT.SNAPSHOT"))
                    .isInstanceOf(JedisDataException.class)
                    .hasMessageContaining("No space left on device");
        }
        try (Stream<Path> files = Files.list(node.data())) {
            assertThat(files.map(Path::getFileName).map(Path::toString))
                    .noneMatch(name -> name.startsWith("snap-"));
        }
    }
}
