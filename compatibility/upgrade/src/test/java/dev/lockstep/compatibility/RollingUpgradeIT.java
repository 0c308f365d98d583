package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.client.NodeClient;
import dev.lockstep.raft.harness.client.Outcome;
import dev.lockstep.raft.harness.process.RecordedLoad;
import dev.lockstep.raft.harness.process.ScriptedCluster;
import dev.lockstep.raft.harness.process.ScriptedNode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades three KV servers under a recorded load, rolls them back, and checks the history. Each
 * restarted server installs a snapshot, from either version.
 */
class RollingUpgradeIT {
    private static final int WRITES = 30;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final Version current = Version.current();
    private ScriptedCluster cluster;
    private List<ScriptedNode> nodes;
    private RecordedLoad load;

    @AfterEach
    void stopCluster() throws Exception {
        if (load != null) {
            load.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void upgradeAndRollbackLoseNothing() throws Exception {
        Version released = Release.version();
        // With no log kept before a snapshot, a node that was down must install the snapshot.
        var plan = new ScriptedCluster.Plan("--kept-log-bytes=0", "--segment-bytes=4194304");
        cluster = ScriptedCluster.start(directory, 3, plan, released::installOn);
        nodes = cluster.nodes();
        ScriptedNode n1 = nodes.get(0);
        ScriptedNode n2 = nodes.get(1);
        ScriptedNode n3 = nodes.get(2);
        cluster.transferTo(n3);
        load = cluster.startLoad(300); // leaves CPU time for the node that is starting
        load.awaitProgress(nodes, WRITES);

        restart(n1, current, n3);
        restart(n2, current, n3);
        restart(n3, current, n1);
        restart(n1, released, n3);
        restart(n2, released, n3);
        restart(n3, released, n1);

        assertThat(load.check(nodes).keys()).isPositive();
        assertThat(load.acknowledgedWrites()).isGreaterThan(20 * WRITES);
    }

    /** Restarts a node on the given version, after the leader has compacted what it missed. */
    private void restart(ScriptedNode node, Version version, ScriptedNode leader) throws Exception {
        node.kill();
        List<ScriptedNode> others = cluster.others(node);
        cluster.transferTo(leader, others);
        load.awaitProgress(others, WRITES);
        snapshot(others);
        version.installOn(node);
        cluster.start(node);
        cluster.awaitCaughtUp(node);
        load.awaitProgress(nodes, WRITES);
    }

    private static void snapshot(List<ScriptedNode> nodes) {
        for (ScriptedNode node : nodes) {
            try (NodeClient client = node.client()) {
                assertThat(client.command("RAFT.SNAPSHOT")).isInstanceOf(Outcome.Done.class);
            }
        }
    }
}
