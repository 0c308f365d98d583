package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Makes the leader's disk fail or hang by injecting faults into its system calls.
 *
 * <p>The leader must halt or give up leadership.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@SuppressWarnings("try") // what is injected lasts as long as the block
@Tag("long")
class FailingDiskIT {
    private static final long WRITES = 50;

    @RegisterExtension private final ClusterExtension extension = new ClusterExtension();

    @Test
    void failedSyncHaltsTheLeaderWithoutDataLoss() throws Exception {
        aLeaderStopsWhen("fdatasync");
    }

    @Test
    void failedWriteHaltsTheLeaderWithoutDataLoss() throws Exception {
        aLeaderStopsWhen("pwrite64");
    }

    private void aLeaderStopsWhen(String callFails) throws Exception {
        ScriptedCluster cluster = extension.cluster();
        try (RecordedLoad load = cluster.startLoad()) {
            load.awaitProgress(cluster.nodes(), WRITES);
            ScriptedNode leader = cluster.awaitLeader();
            List<ScriptedNode> others = cluster.others(leader);
            try (ActiveFault failing = leader.inject(callFails, "error=EIO")) {
                assertThat(leader.awaitFault().fault()).startsWith("STORAGE_FAILED");
            }
            cluster.awaitLeader(others);
            load.awaitProgress(others, WRITES);
            // The disk works again, but the failed operation must not be retried.
            assertThat(leader.status().fault()).startsWith("STORAGE_FAILED");

            leader.kill();
            cluster.start(leader);
            load.awaitProgress(cluster.nodes(), WRITES);
            load.check(cluster.nodes());
        }
    }

    @Test
    void leaderWithAHungDiskTransfersLeadership() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        try (RecordedLoad load = cluster.startLoad()) {
            load.awaitProgress(cluster.nodes(), WRITES);
            ScriptedNode leader = cluster.awaitLeader();
            List<ScriptedNode> others = cluster.others(leader);
            long hangMicros = 8 * ScriptedCluster.ELECTION_TIMEOUT.toNanos() / 1000;
            try (ActiveFault hanging = leader.inject("fdatasync", "delay_enter=" + hangMicros)) {
                cluster.awaitLeader(others);
                load.awaitProgress(others, WRITES);
            }
            load.awaitProgress(cluster.nodes(), WRITES);
            load.check(cluster.nodes());
        }
    }
}
