package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.client.Outcome;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Two servers of three share a file system that really is full.
 *
 * <p>They must report {@code DISK_FULL}, and then recover without a restart.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("long")
class FullMajorityIT {
    private static final long WRITES = 50;

    @Order(1)
    @RegisterExtension
    private final SmallDisk disk = SmallDisk.of(32);

    @Order(2)
    @RegisterExtension
    private final ClusterExtension extension = new ClusterExtension(() -> disk.planFor("n1", "n2"));

    @Test
    void writesStopUntilAMajorityHasFreeSpace() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        List<ScriptedNode> full = cluster.nodes().subList(0, 2);
        ScriptedNode withFreeSpace = cluster.nodes().get(2);
        try (RecordedLoad load = cluster.startLoad()) {
            load.awaitProgress(cluster.nodes(), WRITES);
            disk.leaveLittle();
            for (ScriptedNode node : full) {
                node.awaitDiskFull();
            }
            assertThat(load.write(withFreeSpace, "written while the majority is full"))
                    .isNotInstanceOf(Outcome.Done.class);

            disk.empty();
            for (ScriptedNode node : full) {
                node.awaitFreeSpace();
            }
            load.awaitProgress(cluster.nodes(), WRITES);
            load.check(cluster.nodes());
        }
    }
}
