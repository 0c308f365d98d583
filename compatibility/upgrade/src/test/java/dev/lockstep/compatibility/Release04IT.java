package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.admin.api.GroupDetail;
import dev.lockstep.raft.admin.api.GroupInfo;
import dev.lockstep.raft.admin.api.GroupPage;
import dev.lockstep.raft.admin.api.PeerInfo;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades two nodes and a witness of release 0.4, and rolls them back. They have durable state
 * machines and the JSON types of that release, and proxies verify the checksums of all their
 * connections. The checks share one cluster, because each JVM costs seconds.
 *
 * <p>The checks are:
 *
 * <ul>
 *   <li>Stored data: the added JSON types, state hashes and deleted latches survive a crash. A host
 *       without peers remembers their capabilities, and a witness its groups and log.
 *   <li>Durable state machines: stores resume beside a full snapshot or one by reference. Full
 *       snapshots travel both ways, and between upgraded hosts.
 *   <li>Rollback: with that data, all hosts are upgraded and rolled back. Each version restores a
 *       backup set of the other.
 *   <li>Checksums: proxies verify every peer checksum and client frame number. Each side of a mixed
 *       connection closes it after a wrong one.
 * </ul>
 */
class Release04IT {
    private static final String WITNESS = "w";
    private static final String[] NODES = {"n1", "n2", WITNESS};
    private static final int GROUPS = 7;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final Version current = Version.current();
    private Version released;
    private CoordinationCluster cluster;
    private Structures structures;
    private Program oldClient;
    private Program newClient;

    /** The scheme and the hash of {@link Values} on the leader of its last change. */
    private String hash;

    private record BackupSet(Path path, Structures contents) {}

    @AfterEach
    void stopCluster() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void dataAndChecksumsSurviveUpgradeRollbackAndRestore() throws Exception {
        released = Release.FOURTH.version();
        startReleasedCluster();
        create(oldClient, "in-snapshot");
        cluster.snapshot();
        BackupSet ofRelease = backUp("released-set");
        cluster.lockstep("transfer", "n2", "--all-groups"); // adds an entry to snapshot
        cluster.lockstep("snapshot", "--group", "journal", "--node", "n2");
        create(newClient, "in-log");
        assertThat(latestSnapshotIsFull("n2"))
                .containsEntry("ledger", true)
                .containsEntry("journal", false);

        cluster.kill("n1");
        reopenNode(current);
        installSnapshots("n1", released, "n2"); // from this version to the release
        reopenWitness(current, "n1");
        installSnapshots("n2", current, "n1"); // and the other way round
        assertChecksumsAreVerified();
        installSnapshots("n1", current, "n2");

        // The release opens the directories of the sender and the receiver of that last transfer.
        cluster.lockstep("transfer", "n2", "--all-groups");
        BackupSet ofCurrent = backUp("upgraded-set");
        reopenWitness(released, "n2");
        cluster.kill("n1");
        create(newClient, "before-rollback");
        reopenNode(released);
        cluster.start(released, "n1");
        assertReplicaIsWhole("n1");

        structures.releaseAll();
        for (String node : NODES) {
            cluster.proxies(node).peer().assertEveryChecksumWasCorrect();
            cluster.proxies(node).client().assertEveryChecksumWasCorrect();
        }
        assertRestores(ofRelease, current);
        assertRestores(ofCurrent, released);
    }

    private void startReleasedCluster() throws Exception {
        cluster = new CoordinationCluster(directory, "upgraded", LedgerHost.class, NODES);
        cluster.configureWitness(WITNESS);
        cluster.verifyChecksums();
        cluster.configure(node -> "zone=zone-" + node);
        cluster.configure(node -> "memory-bytes=" + (node.equals("n1") ? "48MiB" : "64MiB"));
        cluster.configure(node -> "snapshot-chunk-bytes=32KiB");
        cluster.configure(node -> "heartbeat-interval=250ms"); // saves CPU time
        cluster.configure(node -> "transport.max-backoff=400ms"); // shortens each restart
        cluster.start(released, NODES);
        oldClient = cluster.client(released, LedgerClient.class, "old-client");
        newClient = cluster.client(current, LedgerClient.class, "new-client");
        structures = new Structures(oldClient, newClient);
        cluster.lockstep("transfer", "n1", "--all-groups");
    }

    private void create(Program client, String name) throws Exception {
        int position = structures.size();
        assertThat(structures.create(client, name))
                .contains("deletedLatch=0 positions=" + List.of(position, position));
        hash = client.ask("hash ");
    }

    /** Returns the client of the other version than a node's. */
    private Program clientOf(String node) {
        return cluster.version(node).equals(current) ? oldClient : newClient;
    }

    /** Returns whether each group's latest snapshot holds its state, or only refers to a store. */
    private Map<String, Boolean> latestSnapshotIsFull(String node) throws Exception {
        Map<String, Boolean> isFull = new HashMap<>();
        try (Stream<Path> files = Files.list(cluster.data(node))) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".dat")).sorted().toList()) {
                byte[] header = Files.readAllBytes(file); // see docs/internals/disk-format.md
                isFull.put(
                        new String(header, 50, header[49], StandardCharsets.UTF_8),
                        header[48] == 0);
            }
        }
        return isFull;
    }

    /** Kills n2, which leads while n1 is down, and opens its directory and stores on a version. */
    private void reopenNode(Version version) throws Exception {
        cluster.kill("n2");
        cluster.startIsolated(version, "n2");
        Program host = cluster.host("n2");
        assertThat(host.ask("capabilities"))
                .matches("level=([3-9]|\\d\\d+) application=6 memory=48MiB@n1 zone=zone-n1");
        assertThat(host.ask("new-command")).startsWith("REFUSED").contains("n1", "Remove");

        cluster.endIsolation("n2");
        assertReplicaIsWhole("n2");
        assertThat(host.ask("store-changes")).as("both stores resume").isEqualTo("[0, 0]");
    }

    /** Kills the witness, and reads its directory on a version before a leader can refill it. */
    private void reopenWitness(Version version, String leader) throws Exception {
        Map<String, GroupDetail> acknowledged = new TreeMap<>();
        for (GroupInfo group : groups(leader)) {
            String path = "/v1/group?name=" + group.group();
            CoordinationCluster.poll(
                    () -> "the witness has acknowledged nothing: " + acknowledged,
                    () -> {
                        GroupDetail detail = cluster.get(leader, path, GroupDetail.class);
                        acknowledged.put(group.group(), detail);
                        return witnessMatch(detail) > 0;
                    });
        }
        cluster.kill(WITNESS);
        cluster.startIsolated(version, WITNESS);
        CoordinationCluster.poll(
                () -> "the witness has not opened its groups:\n" + cluster.host(WITNESS).output(),
                () ->
                        groups(WITNESS).stream().filter(group -> group.members() != null).count()
                                == GROUPS);
        for (GroupInfo group : groups(WITNESS)) {
            GroupDetail before = acknowledged.get(group.group());
            assertThat(group.fault()).isNull();
            assertThat(group.members().witnesses()).containsExactly(WITNESS);
            assertThat(group.term()).as("%s", group).isGreaterThanOrEqualTo(before.status().term());
            assertThat(group.lastIndex())
                    .as("%s", group)
                    .isGreaterThanOrEqualTo(witnessMatch(before));
            assertThat(group.snapshot()).as("%s", group).isPositive();
        }
        cluster.endIsolation(WITNESS);
    }

    private static long witnessMatch(GroupDetail group) {
        return group.peers().stream()
                .filter(peer -> peer.node().equals(WITNESS))
                .mapToLong(PeerInfo::match)
                .sum();
    }

    private List<GroupInfo> groups(String node) throws InterruptedException {
        return cluster.get(node, "/v1/groups", GroupPage.class).groups();
    }

    /** Restarts a node after the leader has committed with the witness, and compacted its log. */
    private void installSnapshots(String node, Version version, String leader) throws Exception {
        if (cluster.host(node) != null) {
            cluster.lockstep("transfer", leader, "--all-groups");
            cluster.kill(node);
        }
        create(clientOf(leader), "step-" + structures.size());
        assertThat(cluster.host(leader).ask("put")).isEqualTo("done");
        cluster.snapshot();
        cluster.start(version, node);
        cluster.awaitInstalledSnapshots(node, GROUPS);
        assertReplicaIsWhole(node);
    }

    private void assertReplicaIsWhole(String node) throws Exception {
        cluster.lockstep("transfer", node, "--all-groups");
        structures.assertUnchanged(clientOf(node));
        String after = clientOf(node).ask("hash ");
        if (after.startsWith(hash.substring(0, hash.indexOf(' ') + 1))) {
            assertThat(after).as("replicas compare hashes of the same scheme").isEqualTo(hash);
        }
    }

    /** Only n1 runs the release. A client stays connected only to a leader. */
    private void assertChecksumsAreVerified() throws Exception {
        cluster.proxies("n2").client().assertBothSidesVerify("old-client");
        assertReplicaIsWhole("n1");
        cluster.proxies("n1").client().assertBothSidesVerify("new-client");
        cluster.proxies("n1").peer().assertBothSidesVerify("n2");
        cluster.proxies("n2").peer().assertBothSidesVerify("n1");
    }

    /** Has the release's command back up n2, which takes a full snapshot of each group for it. */
    private BackupSet backUp(String name) throws Exception {
        Path set = directory.resolve(name);
        cluster.lockstep(released, "backup", set.toString(), "--all-groups", "--node", "n2");
        return new BackupSet(set, structures.copy());
    }

    private void assertRestores(BackupSet set, Version version) throws Exception {
        cluster.close();
        cluster =
                new CoordinationCluster(
                        directory, "from-" + set.path().getFileName(), LedgerHost.class, "n1");
        cluster.restore(version, set.path(), "n1");
        set.contents().assertUnchanged(cluster.client(version, LedgerClient.class));
    }
}
