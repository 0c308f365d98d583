package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.client.NodeClient;
import dev.lockstep.raft.harness.client.Outcome;
import dev.lockstep.raft.harness.client.StateDigest;
import dev.lockstep.raft.harness.process.RecordedLoad;
import dev.lockstep.raft.harness.process.ScriptedCluster;
import dev.lockstep.raft.harness.process.ScriptedNode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts three KV servers of the first release under load and moves them to this version.
 *
 * <p>The checks are:
 *
 * <ul>
 *   <li>Mixed KV cluster: a rolling upgrade under load, with snapshots sent in both directions,
 *       loses no write.
 *   <li>New KV commands: they are refused in a mixed cluster and accepted after the upgrade, even
 *       with a member down.
 * </ul>
 */
class UpgradeIT {
    private static final int WRITES = 30;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final Version current = Version.current();
    private Version released;
    private ScriptedCluster cluster;
    private List<ScriptedNode> nodes;
    private RecordedLoad load;

    @BeforeEach
    void startReleasedCluster() throws Exception {
        released = Release.FIRST.version();
        // With no log kept before a snapshot, a node that was down must install the snapshot.
        var plan = new ScriptedCluster.Plan("--kept-log-bytes=0", "--segment-bytes=4194304");
        cluster = ScriptedCluster.start(directory, 3, plan, released::installOn);
        nodes = cluster.nodes();
        load = cluster.startLoad(300); // leaves CPU time for the node that is starting
        load.awaitProgress(nodes, WRITES);
        snapshot(nodes);
        load.awaitProgress(nodes, WRITES);
    }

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
    void dataDirectoriesOpenAfterACrash() throws Exception {
        cluster.killAll();
        load.stop();
        current.storageTool("verify", nodes.get(0).data());

        nodes.forEach(current::installOn);
        // One node is the released application, not recompiled, on this version's libraries.
        current.with("example-kv", released).installOn(nodes.get(2));
        cluster.startAll();

        assertThat(load.check(nodes).keys()).isPositive();
        assertThat(load.acknowledgedWrites()).isGreaterThanOrEqualTo(6 * WRITES);
    }

    @Test
    void backupRestores() throws Exception {
        StateDigest before = load.readBack(nodes);
        cluster.killAll();
        ScriptedNode node = nodes.get(0);
        Path backup = directory.resolve("kv.backup");
        released.storageTool("export", node.data(), "--group=kv", "--to", backup);
        node.wipe();

        current.storageTool(
                "restore",
                backup,
                "--into",
                node.data(),
                "--cluster=restored",
                "--node",
                node,
                "--yes");
        current.installOn(node);
        node.setClusterName("restored");
        cluster.start(node);

        assertThat(load.check(List.of(node)).keys()).isEqualTo(before.keys());
    }

    @Test
    @Tag("extended")
    void rollingUpgradeLosesNothing() throws Exception {
        ScriptedNode first = nodes.get(0);
        ScriptedNode last = nodes.get(2);

        restart(first, current, last); // a released leader catches up a current follower
        restart(last, released, first); // and the other way round
        restart(nodes.get(1), current, last);
        assertThat(newCommand(first))
                .isInstanceOfSatisfying(
                        Outcome.NotDone.class,
                        refused ->
                                assertThat(refused.why()).contains("needs application version 2"));
        load.awaitProgress(List.of(last), WRITES); // the released replica has not halted
        restart(last, current, first);
        assertThat(newCommand(last)).isEqualTo(new Outcome.Done<>(0L));

        // A restarted node has never heard from the member that is down.
        last.kill();
        first.kill();
        cluster.start(first);
        load.awaitProgress(List.of(first), WRITES);
        assertThat(newCommand(first)).isEqualTo(new Outcome.Done<>(0L));
        cluster.start(last);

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

    /** Sends a version 2 write that leaves the keys unchanged. */
    private static Outcome<Object> newCommand(ScriptedNode node) {
        try (NodeClient client = node.client()) {
            return client.command("COPY", "missing", "copy");
        }
    }

    private static void snapshot(List<ScriptedNode> nodes) {
        for (ScriptedNode node : nodes) {
            try (NodeClient client = node.client()) {
                assertThat(client.command("RAFT.SNAPSHOT")).isInstanceOf(Outcome.Done.class);
            }
        }
    }
}
