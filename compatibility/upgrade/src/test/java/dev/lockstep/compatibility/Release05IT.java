package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades three nodes of release 0.5 with a {@code raft-rocksdb} store, and rolls them back. No
 * store is ever closed. The checks share one cluster, because each JVM costs seconds.
 *
 * <p>The checks are:
 *
 * <ul>
 *   <li>RocksDB stores: a killed store resumes with its rows, row hash, session results and
 *       published checkpoint. Checkpoints travel both ways.
 *   <li>Partial downloads: the sender and the receiver of a checkpoint are killed and upgraded, and
 *       the download resumes in the same file.
 *   <li>Rollback: after all hosts are upgraded, two are rolled back during such a download. Each
 *       version restores a backup set of the other.
 * </ul>
 */
class Release05IT {
    private static final String[] NODES = {"n1", "n2", "n3"};

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final Version current = Version.current();
    private CoordinationCluster cluster;
    private Structures structures;
    private Program oldClient;
    private Program newClient;
    private String downloadRate = "0";

    /** The names in {@link Rows}, and the session that added each. */
    private final Map<String, String> sessions = new LinkedHashMap<>();

    /** The rows and their hash on the host that made the last change. */
    private String contents;

    private record BackupSet(Path path, Map<String, String> sessions, String contents) {}

    @AfterEach
    void stopCluster() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void storesCheckpointsAndDownloadsSurviveUpgradeRollbackAndRestore() throws Exception {
        Version released = Release.FIFTH.version();
        startCluster(released);
        structures.create("in-snapshot");
        add("n1", "first");

        resumeTransfer("upgrade", released, current);
        BackupSet ofRelease = backUp("released-set", released, "n2");
        structures.create("mixed");

        installCheckpoint("n1", "n2", released); // from this version to the release
        installCheckpoint("n2", "n3", current); // and the other way round
        cluster.kill("n2");
        cluster.start(current, "n2");
        assertReplicaIsWhole("n2");
        BackupSet ofCurrent = backUp("upgraded-set", current, "n3");

        resumeTransfer("rollback", current, released);
        structures.releaseAll();
        for (String node : NODES) {
            cluster.proxies(node).peer().assertEveryChecksumWasCorrect();
            cluster.proxies(node).client().assertEveryChecksumWasCorrect();
        }
        assertThat(cluster.outputLines())
                .as("false alarms")
                .noneMatch(
                        line -> line.matches(".*(replicas differ|STATE_DIVERGED|STATES_DIFFER).*"));
        assertDifferencesAreFound(released);
        assertRestores(ofRelease, current);
        assertRestores(ofCurrent, released);
    }

    private void startCluster(Version released) throws Exception {
        cluster = new CoordinationCluster(directory, "upgraded", RowsHost.class, NODES);
        cluster.verifyChecksums();
        cluster.configure(node -> "storage.snapshot-bytes-per-second=" + downloadRate);
        cluster.configure(node -> "snapshot-chunk-bytes=250KiB"); // chunks end inside frames
        cluster.configure(node -> "heartbeat-interval=250ms"); // saves CPU time
        cluster.configure(node -> "transport.max-backoff=400ms"); // shortens each restart
        cluster.start(released, NODES);
        oldClient = cluster.client(released, CatalogClient.class);
        newClient = cluster.client(current, CatalogClient.class);
        structures = new Structures(oldClient, newClient);
    }

    /**
     * Kills n1 and n3 while n1 sends a checkpoint to n3, and restarts both on another version. The
     * download resumes only if both versions pack the checkpoint's files into the same bytes.
     */
    private void resumeTransfer(String step, Version before, Version after) throws Exception {
        leaveBehind("n1", "n3", Rows.LARGE + step);
        Path part = Files.createLink(directory.resolve(step + ".part"), interruptDownload(before));
        long partialBytes = Files.size(part);
        add("n1", "in-log-" + step);
        List<Path> checkpoints = store("n1").publishedCheckpoints();
        assertThat(checkpoints).as("the checkpoints of the sender").isNotEmpty();
        Path database = store("n1").database();

        cluster.kill("n1");
        cluster.start(after, "n1");
        assertReplicaIsWhole("n1");
        assertThat(store("n1").database()).as("the store is not restored").isEqualTo(database);
        assertThat(cluster.host("n1").ask("applied"))
                .as("the log supplies only the command that was not flushed")
                .isEqualTo("1");
        assertThat(store("n1").publishedCheckpoints()).containsAnyElementsOf(checkpoints);

        cluster.startIsolated(after, "n3");
        makeN1TheSender();
        cluster.endIsolation("n3");
        cluster.awaitInstalledSnapshot("n3", Rows.GROUP);
        assertThat(store("n3").hasPublished(part)).as("the download has resumed").isTrue();
        assertThat(Files.size(part)).isGreaterThan(partialBytes);
        assertReplicaIsWhole("n3");
    }

    /** Has n3 crash in the middle of a file of its download, and returns that file. */
    private Path interruptDownload(Version version) throws Exception {
        downloadRate = "4MiB"; // gives the host over a second to notice its progress
        cluster.startIsolated(version, "n3");
        downloadRate = "0";
        cluster.host("n3").ask("crash-in-download");
        makeN1TheSender();
        cluster.openProxies();
        assertThat(cluster.host("n3").awaitReply()).isEqualTo("crashed");
        cluster.kill("n3");
        Path part = store("n3").resumablePart();
        assertThat(part).as("the partial download").isNotNull();
        return part;
    }

    /** Starting a JVM can stall the other two hosts for long enough to change their leader. */
    private void makeN1TheSender() {
        cluster.lockstep("transfer", "n1", "--group", Rows.GROUP);
    }

    /** Sends a whole checkpoint to a host of another version, which then changes those rows. */
    private void installCheckpoint(String leader, String node, Version version) throws Exception {
        assertThat(cluster.version(leader)).isNotEqualTo(version);
        leaveBehind(leader, node, "without-" + node);
        Path database = store(node).database();
        cluster.start(version, node);
        cluster.awaitInstalledSnapshot(node, Rows.GROUP);
        assertReplicaIsWhole(node);
        assertThat(store(node).database()).isNotEqualTo(database);
        assertThat(store(node).publishedCheckpoints()).as("it is unpacked on arrival").isNotEmpty();

        add(node, "by-" + node);
    }

    /** Kills a node, and has the others add a name and compact their logs. */
    private void leaveBehind(String leader, String node, String name) throws Exception {
        cluster.lockstep("transfer", leader, "--all-groups");
        cluster.kill(node);
        add(leader, name);
        cluster.snapshot();
    }

    /** Adds a name, after which every running version must have the same rows and hash. */
    private void add(String node, String name) throws Exception {
        Program host = cluster.host(node);
        int position = sessions.size();
        sessions.put(name, host.ask("open-session"));
        assertThat(host.ask("add " + name + " " + sessions.get(name))).isEqualTo("" + position);
        contents = host.ask("contents");
        assertThat(contents)
                .startsWith("names=" + sessions.keySet() + " last=[" + position + "] ")
                .doesNotContain("hash=0 ");
        for (String other : NODES) {
            if (!other.equals(node) && cluster.host(other) != null) {
                assertThat(cluster.host(other).ask("contents")).as(other).isEqualTo(contents);
            }
        }
    }

    private void assertReplicaIsWhole(String node) throws Exception {
        cluster.lockstep("transfer", node, "--all-groups");
        assertRows(node, sessions, contents);
        structures.assertUnchanged(cluster.version(node).equals(current) ? oldClient : newClient);
    }

    /** Retries every command, which must get its first result and change nothing. */
    private void assertRows(String node, Map<String, String> added, String expected)
            throws Exception {
        Program host = cluster.host(node);
        int position = 0;
        for (Map.Entry<String, String> each : added.entrySet()) {
            assertThat(host.ask("add " + each.getKey() + " " + each.getValue()))
                    .as("the result of %s on %s", each.getKey(), node)
                    .isEqualTo("" + position++);
        }
        assertThat(host.ask("contents")).as(node).isEqualTo(expected);
    }

    /** Each version, as the leader, halts a replica of the other that has stored a wrong row. */
    private void assertDifferencesAreFound(Version released) throws Exception {
        assertThat(cluster.version("n3")).isEqualTo(released);
        miscompute("n2", "n3");
        awaitDiverged("n3");
        cluster.lockstep("reset", "n3", "--group", Rows.GROUP);

        miscompute("n1", "n2");
        assertThat(cluster.host("n2").ask("contents"))
                .isNotEqualTo(cluster.host("n1").ask("contents"));
        cluster.lockstep("snapshot", "--group", Rows.GROUP, "--node", "n2"); // syncs the wrong row
        cluster.kill("n2"); // a leader of 0.5 compares stores only on opening and by entry count
        cluster.startWithoutWaiting(current, "n2");
        cluster.openProxies();
        awaitDiverged("n2");
    }

    private void miscompute(String leader, String node) throws Exception {
        cluster.lockstep("transfer", leader, "--group", Rows.GROUP);
        assertThat(cluster.host(node).ask("contents"))
                .isEqualTo(cluster.host(leader).ask("contents"));
        cluster.host(node).ask("miscompute");
        Program host = cluster.host(leader);
        host.ask("add wrong-on-" + node + " " + host.ask("open-session"));
    }

    private void awaitDiverged(String node) throws Exception {
        cluster.awaitOutput(node, "STATE_DIVERGED");
        CoordinationCluster.poll(
                () -> node + " is ready", () -> cluster.get(node, "/ready").statusCode() == 503);
    }

    private StoreFiles store(String node) {
        return StoreFiles.beside(cluster.data(node));
    }

    private BackupSet backUp(String name, Version version, String node) throws Exception {
        assertThat(cluster.version(node)).isEqualTo(version);
        Path set = directory.resolve(name);
        cluster.lockstep(version, "backup", set.toString(), "--all-groups", "--node", node);
        return new BackupSet(set, new LinkedHashMap<>(sessions), contents);
    }

    private void assertRestores(BackupSet set, Version version) throws Exception {
        cluster.close();
        cluster =
                new CoordinationCluster(
                        directory, "from-" + set.path().getFileName(), RowsHost.class, "n1");
        cluster.restore(version, set.path(), "n1");
        assertRows("n1", set.sessions(), set.contents());
    }
}
