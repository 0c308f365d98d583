package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.admin.api.NodeInfo;
import dev.lockstep.raft.admin.api.QuotaInfo;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades a cluster of release 0.3 that has JSON data, every coordination structure, both quotas
 * and snapshot volumes. The checks share one cluster, because each JVM costs seconds.
 *
 * <p>The checks are:
 *
 * <ul>
 *   <li>Stored data: JSON commands and snapshots, every coordination structure, both quotas and
 *       snapshot volumes open after a crash, and a backup set restores.
 *   <li>Rollback: with that data, all hosts are upgraded, and one is rolled back and upgraded
 *       again; snapshots travel both ways.
 * </ul>
 */
class Release03IT {
    private static final String[] NODES = {"n1", "n2", "n3"};
    private static final int GROUPS = 3;
    private static final String SESSION_QUOTA = "Limiting the session results of group catalog";
    private static final String MAP_QUOTA = "Changing the quota of group coordination from 0";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final Version current = Version.current();
    private CoordinationCluster cluster;
    private Structures structures;
    private Program oldClient;
    private Program newClient;

    /** The catalog's names, in the order of each of its collections. */
    private String names;

    @AfterEach
    void stopCluster() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void dataSurvivesUpgradeRollbackAndRestore() throws Exception {
        Version released = Release.THIRD.version();
        cluster = newCluster("upgraded", NODES);
        cluster.configure(node -> "storage.snapshot-directory=" + volume(node));
        cluster.start(released, NODES);
        oldClient = cluster.client(released, CatalogClient.class);
        newClient = cluster.client(current, CatalogClient.class);
        structures = new Structures(oldClient, newClient);
        cluster.lockstep("transfer", "n1", "--all-groups");
        create("in-snapshot");
        fillQuotas();
        cluster.lockstep("snapshot", "--all-groups", "--node", "n1");
        cluster.lockstep("snapshot", "--all-groups", "--node", "n2");
        create("in-log");
        Path set = directory.resolve("backups");
        cluster.lockstep(released, "backup", set.toString(), "--all-groups", "--compress");
        Structures backedUp = structures.copy();
        String backedUpNames = names;

        // The release leads meanwhile, because this version would soon raise the session quota.
        cluster.lockstep("transfer", "n2", "--all-groups");
        long sessionQuota = sessionQuota("n2");
        assertThat(sessionQuota).isPositive();
        assertThat(snapshots("n3")).as("n3 replays everything from its log").isZero();
        assertThat(snapshots("n1")).isGreaterThanOrEqualTo(GROUPS);
        for (String node : List.of("n3", "n1")) {
            cluster.kill(node);
            cluster.start(current, node);
            assertThat(sessionQuota(node)).as("session quota of %s", node).isEqualTo(sessionQuota);
        }
        assertReplicaIsWhole("n3");
        create("mixed");
        assertReplicaIsWhole("n1");
        upgradeAfterCrash("n2");
        create("upgraded");

        // The release opens this version's files, and each version installs the other's snapshots.
        cluster.snapshot();
        restartBehind("n3", released, "n1");
        restartBehind("n2", current, "n3");
        upgradeAfterCrash("n3");

        structures.releaseAll();
        assertQuotasHold();
        assertReleasedRoutesExist();
        cluster.lockstep(released, "status", "--wait");
        cluster.close();

        cluster = newCluster("restored", "n1");
        cluster.restore(current, set, "n1");
        Program client = cluster.client(current, CatalogClient.class);
        backedUp.assertUnchanged(client);
        assertThat(client.ask("list ")).isEqualTo(backedUpNames);
        assertThat(sessionQuota("n1")).isGreaterThanOrEqualTo(sessionQuota);
    }

    private CoordinationCluster newCluster(String name, String... nodes) throws Exception {
        var created = new CoordinationCluster(directory, name, CatalogHost.class, nodes);
        created.configure(node -> "memory-bytes=16MiB"); // makes the quotas small
        return created;
    }

    private void create(String name) throws Exception {
        assertThat(structures.create(name))
                .allSatisfy(
                        description ->
                                assertThat(description)
                                        .contains(
                                                "latch=2 keys=[expiring, guarded, ids] revoked=true lostLeases=0,1 debtDays=93 change "));
        names = oldClient.ask("list ");
        assertThat(names).contains(name + "-old", name + "-new");
    }

    /** Adds data until the leader, n1, writes the entry of each quota. */
    private void fillQuotas() throws Exception {
        while (!cluster.host("n1").output().contains(SESSION_QUOTA)) {
            oldClient.ask("fill-session ");
        }
        oldClient.ask("free-sessions ");
        // Just over three quarters of 4 MiB, which leaves space for the other structures.
        for (int key = 0; key < 50; key++) {
            assertThat(oldClient.ask("fill-map " + key)).isEqualTo("done");
        }
        cluster.awaitOutput("n1", MAP_QUOTA);
    }

    private void upgradeAfterCrash(String node) throws Exception {
        cluster.kill(node);
        cluster.start(current, node);
        assertReplicaIsWhole(node);
    }

    /** Restarts a host after the others have compacted what it missed. */
    private void restartBehind(String node, Version version, String leader) throws Exception {
        cluster.lockstep("transfer", leader, "--all-groups");
        cluster.kill(node);
        create("without-" + node);
        cluster.snapshot();
        cluster.start(version, node);
        cluster.awaitInstalledSnapshots(node, GROUPS);
        assertReplicaIsWhole(node);
    }

    private void assertReplicaIsWhole(String node) throws Exception {
        cluster.lockstep("transfer", node, "--all-groups");
        structures.assertUnchanged(oldClient, newClient);
        assertThat(newClient.ask("list ")).isEqualTo(names);
        assertNoQuotaWasSetAgain(node);
    }

    private void assertNoQuotaWasSetAgain(String node) {
        assertThat(cluster.host(node).output())
                .as("a leader sets a quota again if it has lost it")
                .doesNotContain(MAP_QUOTA, SESSION_QUOTA);
    }

    /** Returns the quota in a node's own replica of the catalog, or 0. */
    private long sessionQuota(String node) throws Exception {
        return cluster.get(node, "/v1/node", NodeInfo.class).memory().quotas().stream()
                .filter(
                        quota ->
                                quota.group().equals(Catalog.GROUP)
                                        && quota.name().equals("sessions"))
                .mapToLong(QuotaInfo::limitBytes)
                .sum();
    }

    /** This version raises the release's session quota to the fair share: 56 of these results. */
    private void assertQuotasHold() throws Exception {
        assertThat(fillUntilRefused("fill-session")).startsWith("SESSION_FULL");
        assertNoQuotaWasSetAgain("n3");
        assertThat(fillUntilRefused("fill-map")).startsWith("REFUSED").contains("quota");
    }

    private String fillUntilRefused(String request) throws Exception {
        String outcome = "done";
        for (int i = 0; i < 64 && outcome.equals("done"); i++) {
            outcome = oldClient.ask(request + " more-" + i);
        }
        return outcome;
    }

    /** A GET changes nothing, and a route that takes POST answers it with 405. */
    private void assertReleasedRoutesExist() throws Exception {
        Set<String> routes =
                Names.released("docs/reference/admin-api.md", "`(?:GET|POST) (/v1/[\\w/-]+)`");
        assertThat(routes).contains("/v1/cluster", "/v1/latches/delete");
        for (String route : routes) {
            assertThat(cluster.get("n1", route).statusCode()).as(route).isNotEqualTo(404);
        }
        assertThat(cluster.get("n1", "/v1/missing").statusCode()).isEqualTo(404);
    }

    private Path volume(String node) {
        return directory.resolve("snapshots-" + node);
    }

    private long snapshots(String node) throws Exception {
        try (Stream<Path> files = Files.list(volume(node))) {
            return files.filter(file -> file.getFileName().toString().startsWith("snap-")).count();
        }
    }
}
