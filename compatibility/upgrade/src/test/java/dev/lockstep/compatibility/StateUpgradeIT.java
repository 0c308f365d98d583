package dev.lockstep.compatibility;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.MemberCapabilities;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades two nodes and a witness, and rolls them back. Hosts are killed before they change their
 * version, while a client of each version holds locks and sessions.
 *
 * <p>The checks are:
 *
 * <ul>
 *   <li>Every coordination structure, JSON state, session results and a RocksDB store stay whole,
 *       whichever version leads. Snapshots and checkpoints travel both ways.
 *   <li>A leader of each version commits with a witness of the other.
 *   <li>Each version's ShedLock provider honors the other's entries.
 *   <li>Each version's {@code status} and {@code doctor} understand all hosts.
 *   <li>Each version grants the other's request for leadership.
 *   <li>The release learns this version's feature level, and its admin routes remain.
 *   <li>The release restores a backup set of this version.
 * </ul>
 */
class StateUpgradeIT {
    private static final String WITNESS = "w";
    private static final List<String> PAIR = List.of("n1", "n2");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final Version current = Version.current();
    private Version released;
    private MixedCluster cluster;
    private Structures structures;
    private Program oldClient;
    private Program newClient;

    /** The names in {@link Rows}, and the session that added each. */
    private final Map<String, String> sessions = new LinkedHashMap<>();

    /** The rows and their hash on the host that made the last change. */
    private String contents;

    @AfterEach
    void stopCluster() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void stateSurvivesUpgradeRollbackAndRestore() throws Exception {
        startReleasedCluster();
        write("n2", "in-snapshot");
        cluster.snapshot();
        write("n2", "in-log");

        reopen("n1", current);
        var locks = new RemoteLocks(cluster);
        for (String node : PAIR) {
            locks.share(node, other(node));
        }
        for (String node : PAIR) {
            requestLeadership(node);
        }
        awaitStoredFeatureLevels("n2");
        assertAdminRoutesRemain("n1");
        assertCommandUnderstandsAllHosts(released);
        assertCommandUnderstandsAllHosts(current);
        installSnapshots("n2", released);
        reopenWitness(current);
        installSnapshots("n1", current);
        reopen("n2", current);

        write("n2", "upgraded-in-snapshot");
        cluster.snapshot();
        write("n2", "upgraded-in-log");
        Path set = directory.resolve("backups");
        cluster.lockstep("backup", set.toString(), "--all-groups");

        reopen("n1", released);
        reopenWitness(released);
        reopen("n2", released);
        for (String job : List.of("held-n1", "held-n2", "kept-n1", "kept-n2")) {
            locks.assertReply("n1", "lock " + job, false);
        }
        structures.releaseAll();
        assertThat(cluster.outputLines())
                .as("false alarms")
                .noneMatch(
                        line -> line.matches(".*(replicas differ|STATE_DIVERGED|STATES_DIFFER).*"));

        cluster.close();
        cluster = new MixedCluster(directory, "restored", RowsHost.class, "n1");
        cluster.restore(released, set, "n1");
        assertRows("n1");
    }

    private void startReleasedCluster() throws Exception {
        released = Release.version();
        cluster = new MixedCluster(directory, "upgraded", RowsHost.class, "n1", "n2", WITNESS);
        cluster.configureWitness(WITNESS);
        cluster.configure(node -> "zone=zone-" + node);
        cluster.configure(node -> "snapshot-chunk-bytes=50KiB"); // chunks end inside frames
        cluster.configure(node -> "proposal-timeout=50s");
        cluster.configure(node -> "heartbeat-interval=250ms"); // saves CPU time
        cluster.configure(node -> "transport.max-backoff=400ms"); // shortens each restart
        cluster.start(released, "n1", "n2", WITNESS);
        oldClient = cluster.client(released, CatalogClient.class);
        newClient = cluster.client(current, CatalogClient.class);
        structures = new Structures(oldClient, newClient);
    }

    /** Restarts a node, whose store must resume in place. */
    private void reopen(String node, Version version) throws Exception {
        Path database = database(node);
        kill(node);
        cluster.start(version, node);
        assertReplicaIsWhole(node);
        assertThat(database(node)).as("the database of %s", node).isEqualTo(database);
    }

    private void reopenWitness(Version version) throws Exception {
        cluster.kill(WITNESS);
        cluster.start(version, WITNESS);
    }

    /** Restarts a node after the other has committed with the witness, and compacted its log. */
    private void installSnapshots(String node, Version version) throws Exception {
        String leader = other(node);
        assertThat(cluster.version(leader)).isNotIn(version, cluster.version(WITNESS));
        kill(node);
        write(leader, "without-" + node);
        cluster.snapshot();
        cluster.start(version, node);
        cluster.awaitInstalledSnapshots(node, RowsHost.GROUPS);
        assertReplicaIsWhole(node);

        // Both versions must apply a release and a revocation alike.
        String name = structures.releaseOldest();
        cluster.lockstep("transfer", leader, "--all-groups");
        structures.assertUnchanged(oldClient, name);
    }

    private void kill(String node) throws Exception {
        cluster.lockstep("transfer", other(node), "--all-groups");
        cluster.kill(node);
    }

    /** Adds a name to every group. */
    private void write(String node, String name) throws Exception {
        structures.create(name);
        Program host = cluster.host(node);
        int position = sessions.size();
        sessions.put(name, host.ask("open-session"));
        assertThat(host.ask("add " + name + " " + sessions.get(name))).isEqualTo("" + position);
        contents = host.ask("contents");
        assertThat(contents)
                .startsWith("names=" + sessions.keySet() + " last=[" + position + "] ")
                .doesNotContain("hash=0 ");
    }

    private void assertReplicaIsWhole(String node) throws Exception {
        cluster.lockstep("transfer", node, "--all-groups");
        assertRows(node);
        structures.assertUnchanged(cluster.version(node).equals(current) ? oldClient : newClient);
    }

    /** Retries every command, which must get its first result and change nothing. */
    private void assertRows(String node) throws Exception {
        Program host = cluster.host(node);
        int position = 0;
        for (Map.Entry<String, String> each : sessions.entrySet()) {
            assertThat(host.ask("add " + each.getKey() + " " + each.getValue()))
                    .as("the result of %s on %s", each.getKey(), node)
                    .isEqualTo("" + position++);
        }
        assertThat(host.ask("contents")).as(node).isEqualTo(contents);
    }

    /** Asks for leadership on a follower, which forwards the request. A transfer can time out. */
    private void requestLeadership(String node) throws InterruptedException {
        String leader = other(node);
        var reply = new AtomicReference<String>();
        MixedCluster.poll(
                () -> "ensureLeader on " + node + " ends with " + reply,
                () -> {
                    if (cluster.host(leader).ask("ensure-leader " + leader).equals(leader)) {
                        reply.set(cluster.host(node).ask("ensure-leader " + node));
                    }
                    return node.equals(reply.get());
                });
    }

    /**
     * The release forwards no read to a leader with a lower level, which only delays the read. The
     * test therefore looks at what the release has stored of its two peers.
     */
    private void awaitStoredFeatureLevels(String node) throws InterruptedException {
        Path file = cluster.data(node).resolve("capabilities");
        String currentLevel = Integer.toString(MemberCapabilities.CURRENT_LEVEL);
        MixedCluster.poll(
                () -> file + " lacks the feature level of a peer",
                () -> {
                    try {
                        String stored = Files.readString(file, ISO_8859_1);
                        List<String> levels = Text.matches(stored, "feature-level=(\\d+)");
                        return levels.size() == 2 && levels.contains(currentLevel);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
    }

    /** A GET changes nothing, and a route that takes POST answers it with 405. */
    private void assertAdminRoutesRemain(String node) throws Exception {
        String page = Files.readString(Release.source().resolve("docs/reference/admin-api.md"));
        List<String> routes = Text.matches(page, "`(?:GET|POST) (/v1/[\\w/-]+)`");
        assertThat(routes).contains("/v1/cluster", "/v1/latches/delete");
        List<String> gone = new ArrayList<>();
        for (String route : routes) {
            if (cluster.get(node, route).statusCode() == 404) {
                gone.add(route);
            }
        }
        assertThat(cluster.get(node, "/v1/missing").statusCode()).isEqualTo(404);
        Breaks.assertListed(Breaks.Kind.ROUTE, gone);
    }

    /** The exit code of {@code doctor} depends on the machine. */
    private void assertCommandUnderstandsAllHosts(Version version) throws Exception {
        assertThat(cluster.lockstep(version, "status", "--wait").requireSuccess())
                .contains("zone-n1", "zone-n2", "zone-" + WITNESS);
        assertThat(cluster.lockstep(version, "doctor", "-v").output())
                .contains(
                        "[versions] versions differ: ",
                        "ok [nodes] n1, n2, w: the admin endpoint responds",
                        "ok [certificates] n1, n2, w: ",
                        "ok [options] n1, n2, w: no option differs",
                        "ok [faults] n1, n2, w: ",
                        "ok [ready] n1, n2, w: ")
                .doesNotContain("older release");
    }

    private Path database(String node) throws IOException {
        return StoreFiles.beside(cluster.data(node)).database();
    }

    private static String other(String node) {
        return PAIR.get(1 - PAIR.indexOf(node));
    }
}
