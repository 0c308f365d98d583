package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.harness.cluster.Capability;
import dev.lockstep.raft.harness.cluster.Cluster;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Shows that the backend's faults have an effect on real servers.
 *
 * <p>The faults are a partition, combined disk faults, and a kill of the leader or of all nodes.
 * Nothing may be lost.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class ProcessBackendIT {
    private static final long WRITES = 20;

    @RegisterExtension
    private final ClusterExtension extension = new ClusterExtension("--segment-bytes=1048576");

    @Test
    void historyStaysLinearizableWhenTheLeaderIsKilled() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        try (RecordedLoad load = cluster.startLoad(200)) {
            load.awaitProgress(cluster.nodes(), WRITES);
            ScriptedNode leader = cluster.awaitLeader();
            leader.kill();
            load.awaitProgress(cluster.others(leader), WRITES);
            load.check(cluster.others(leader));
        }
    }

    @Test
    @Tag("long")
    void hostsCannotDialAroundAPartition() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        ProcessCluster backend = cluster.backend();
        try (RecordedLoad load = cluster.startLoad()) {
            load.awaitProgress(cluster.nodes(), WRITES);
            ScriptedNode isolated = cluster.awaitLeader();
            List<ScriptedNode> majority = cluster.others(isolated);
            List<LinkProxy> links = new ArrayList<>();
            for (ScriptedNode other : majority) {
                links.add(backend.proxy(isolated.name(), other.name()));
                links.add(backend.proxy(other.name(), isolated.name()));
            }
            links.forEach(LinkProxy::cut);
            cluster.awaitLeader(majority);
            long commit = isolated.status().commit();
            load.awaitProgress(majority, WRITES);
            load.stop();

            // A host tries every address that it knows before it tries one again.
            Await.until(
                    () -> "the hosts do not redial",
                    () -> {
                        assertThat(isolated.status().commit())
                                .as("commit index of the isolated node")
                                .isEqualTo(commit);
                        return links.stream().allMatch(link -> link.unansweredAttempts() >= 2);
                    });

            backend.healLinks();
            load.check(cluster.nodes());
        }
    }

    @Test
    @Tag("long")
    void diskFaultsCombineWithPausesAndKills() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        Cluster backend = cluster.backend();
        try (RecordedLoad load = cluster.startLoad()) {
            ScriptedNode node = cluster.awaitLeader();
            node.assume(Capability.FULL_DISK);
            backend.pause(node.name());
            backend.fillDisk(node.name());
            backend.resume(node.name());
            node.awaitDiskFull();
            backend.pause(node.name());
            backend.healDisk(node.name());
            backend.resume(node.name());
            node.awaitFreeSpace();

            backend.failFsync(node.name());
            assertThat(node.awaitFault().fault()).startsWith("STORAGE_FAILED");
            backend.fillDisk(node.name());
            cluster.killAll();
            backend.healDisk(node.name());
            cluster.startAll();
            load.awaitProgress(cluster.nodes(), WRITES);
            load.check(cluster.nodes());
            assertThat(backend.unexpectedExits()).isEmpty();
        }
    }

    @Test
    @Tag("long")
    void crashOfTheLeaderIsReportedAndTheOthersContinue() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        try (RecordedLoad load = cluster.startLoad()) {
            load.awaitProgress(cluster.nodes(), WRITES);
            ScriptedNode leader = cluster.awaitLeader();
            long term = cluster.term();
            ProcessHandle.of(leader.pid()).orElseThrow().destroyForcibly();
            load.awaitProgress(cluster.others(leader), WRITES);
            assertThat(cluster.term()).isGreaterThan(term);
            cluster.start(leader);
            load.check(cluster.nodes());
            assertThat(cluster.backend().unexpectedExits())
                    .singleElement()
                    .asString()
                    .startsWith(leader + " exited with status 137");
        }
    }
}
