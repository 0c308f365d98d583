package dev.lockstep.raft.harness.process;

import dev.lockstep.raft.harness.client.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Makes reads fail temporarily by injecting faults into a server's system calls.
 *
 * <p>Other servers must supply the entries, and no data may be discarded.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@SuppressWarnings("try") // what is injected lasts as long as the block
@Tag("long")
class UnreadableDiskIT {
    private static final long WRITES = 50;
    private static final String READS = "pread64";
    private static final String FAIL = "error=EIO";

    /** Old entries are not cached, and the log has none before a snapshot. */
    @RegisterExtension
    private final ClusterExtension extension =
            new ClusterExtension(
                    "--cache-bytes=4096", "--segment-bytes=65536", "--kept-log-bytes=0");

    @Test
    void leaderWithUnreadableLogStepsDownAndPeersSupplyEntries() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        try (RecordedLoad load = cluster.startLoad()) {
            load.awaitProgress(cluster.nodes(), WRITES);
            ScriptedNode leader = cluster.awaitLeader();
            ScriptedNode slow = cluster.others(leader).get(0);
            slow.kill();
            load.awaitProgress(cluster.others(slow), 10 * WRITES);
            try (ActiveFault failing = leader.inject(READS, FAIL, segments(leader))) {
                cluster.start(slow);
                cluster.awaitCaughtUp(slow);
                Await.until(
                        () -> leader + " doesn't say that it can't read",
                        () -> leader.log().contains("LOG_CORRUPT"));
                cluster.awaitLeader(cluster.others(leader));
                load.awaitProgress(cluster.others(leader), WRITES);
            }
            leader.awaitStatus("well again", status -> status.fault().isEmpty());
            load.awaitProgress(cluster.nodes(), WRITES);
            load.check(cluster.nodes());
        }
    }

    private static List<Path> segments(ScriptedNode node) throws IOException {
        return FileKind.files(node.data()).stream()
                .filter(file -> FileKind.of(file) == FileKind.SEGMENT)
                .toList();
    }
}
