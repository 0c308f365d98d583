package dev.lockstep.raft.harness.process;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Fills a server's file system, then frees space while the server runs.
 *
 * <p>The server must report {@code DISK_FULL}, and then recover without a restart.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("long")
class SmallDiskIT {
    private static final long WRITES = 50;

    @Order(1)
    @RegisterExtension
    private final SmallDisk disk = SmallDisk.of(24);

    @Order(2)
    @RegisterExtension
    private final ClusterExtension extension = new ClusterExtension(() -> disk.planFor("n1"));

    @Test
    void followerCatchesUpAfterSpaceIsFreed() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        ScriptedNode small = cluster.nodes().get(0);
        List<ScriptedNode> others = cluster.others(small);
        cluster.transferTo(others.get(0));
        try (RecordedLoad load = cluster.startLoad()) {
            load.awaitProgress(cluster.nodes(), WRITES);
            disk.leaveLittle();
            small.awaitDiskFull();
            load.awaitProgress(others, WRITES);
            cluster.awaitLeader(others);

            disk.empty();
            small.awaitFreeSpace();
            cluster.awaitCaughtUp(small);
            load.awaitProgress(cluster.nodes(), WRITES);
            load.check(cluster.nodes());
        }
    }
}
