package dev.lockstep.raft.harness.process;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Fills a server's file system, then enlarges it while the server runs.
 *
 * <p>The server must report {@code DISK_FULL}, and then recover without a restart.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("long")
class GrowingDiskIT {
    private static final int MEBIBYTES = 24;
    private static final long WRITES = 50;

    @Order(1)
    @RegisterExtension
    private final SmallDisk disk = SmallDisk.thatGrowsFrom(MEBIBYTES);

    @Order(2)
    @RegisterExtension
    private final ClusterExtension extension = new ClusterExtension(() -> disk.planFor("n1"));

    @Test
    void leaderWithFullDiskTransfersAndCanLeadAgainAfterTheDiskGrows() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        ScriptedNode small = cluster.nodes().get(0);
        List<ScriptedNode> others = cluster.others(small);
        cluster.transferTo(small);
        try (RecordedLoad load = cluster.startLoad()) {
            load.awaitProgress(cluster.nodes(), WRITES);
            disk.leaveLittle();
            small.awaitDiskFull();
            cluster.awaitLeader(others);
            load.awaitProgress(others, WRITES);

            disk.enlargeTo(2 * MEBIBYTES);
            small.awaitFreeSpace();
            cluster.transferTo(small);
            load.awaitProgress(cluster.nodes(), WRITES);
            load.check(cluster.nodes());
        }
    }
}
