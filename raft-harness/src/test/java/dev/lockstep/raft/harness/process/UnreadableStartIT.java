package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.harness.client.NodeClient;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Makes one file unreadable while its node starts, then readable again.
 *
 * <p>No data may be discarded.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("long")
class UnreadableStartIT {
    private static final long WRITES = 50;
    private static final String READS = "pread64";
    private static final String FAIL = "error=EIO";

    /** The log keeps no entries before a snapshot. */
    @RegisterExtension
    private final ClusterExtension extension =
            new ClusterExtension("--segment-bytes=65536", "--kept-log-bytes=0");

    @Test
    void readErrorAtStartupDiscardsNoData() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        ScriptedNode victim = cluster.others(cluster.awaitLeader()).get(0);
        try (RecordedLoad load = cluster.startLoad()) {
            load.awaitProgress(cluster.nodes(), WRITES);
            try (NodeClient client = victim.client()) {
                client.command("RAFT.SNAPSHOT");
            }
            load.awaitProgress(cluster.nodes(), WRITES);
            victim.inject(READS, FAIL).close(); // else this is skipped
            victim.stop();
            for (Path file : FileKind.files(victim.data())) {
                cluster.launch(victim, READS, FAIL, List.of(file));
                Await.until(
                        () -> victim + " neither answers nor ends",
                        () -> !victim.isRunning() || victim.status() != null);
                if (victim.isRunning()) {
                    victim.stop();
                } else {
                    assertThat(victim.log().tail(1))
                            .as("where %s isn't read", file)
                            .contains("STORAGE_FAILED")
                            .contains(file.getFileName().toString());
                }
            }
            cluster.start(victim);
            cluster.awaitCaughtUp(victim);
            assertThat(victim.status().fault()).isEmpty();
            load.awaitProgress(cluster.nodes(), WRITES);
            load.check(cluster.nodes());
        }
    }
}
