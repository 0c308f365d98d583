package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.client.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Moves a coordination cluster of the latest release to this version while clients hold locks. */
class CoordinationUpgradeIT {
    private static final String[] NODES = {"n1", "n2", "n3"};
    private static final List<String> NEW_FEATURES =
            List.of("read-write-lock", "ttl", "lock-condition", "delete-prefix", "latch");

    /** The downgrade of a write lock that is not held. */
    private static final String NEW_COMMAND = "0206" + "00".repeat(16);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final Version current = Version.current();
    private final Map<String, String> descriptions = new LinkedHashMap<>();
    private final Map<String, Program> owners = new LinkedHashMap<>();
    private Version released;
    private CoordinationCluster cluster;
    private Program oldClient;
    private Program newClient;

    @BeforeEach
    void startReleasedCluster() throws Exception {
        released = Release.LATEST.version();
        cluster = new CoordinationCluster(directory, "upgraded", NODES);
        cluster.start(released, NODES);
        oldClient = cluster.client(released);
        newClient = cluster.client(current);
        create("in-snapshot");
        cluster.snapshot();
        create("in-log");
    }

    @AfterEach
    void stopCluster() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void dataDirectoriesOpenAfterACrashAndTheirBackupSetRestores() throws Exception {
        Path set = directory.resolve("backups");
        releasedCommand("backup", set.toString(), "--all-groups", "--compress");
        cluster.kill(NODES);

        cluster.start(current, NODES);
        assertUnchanged(oldClient, newClient);
        assertReleasedRoutesExist();
        releasedCommand("status", "--wait");
        releaseAll();
        cluster.close();

        cluster = new CoordinationCluster(directory, "restored", "n1");
        List<Object> restore =
                new ArrayList<>(List.of("restore", "--cluster=restored", "--node=n1", "--yes"));
        restore.add("--into=" + cluster.data("n1"));
        try (Stream<Path> files = Files.list(set)) {
            files.forEach(restore::add);
        }
        current.storageTool(restore.toArray());
        cluster.start(current, "n1");
        assertUnchanged(cluster.client(current));
    }

    @Test
    void rollingUpgradeKeepsEveryStructure() throws Exception {
        restart("n1", current, "n3"); // a released leader sends its snapshot to this version
        restart("n3", released, "n1"); // and the other way round
        restart("n2", current, "n3");
        Program features = cluster.client(current, NewFeatureClient.class);
        assertNewFeaturesAreRefused(features);

        restart("n3", current, "n1");
        cluster.kill("n3"); // the others have seen its level
        for (String feature : NEW_FEATURES) {
            assertThat(features.ask(feature)).as(feature).isEqualTo("done");
        }
        assertThat(cluster.host("n2").ask(NEW_COMMAND)).isEqualTo("done");
        cluster.snapshot();

        // A rollback halts only that replica, and only until it is upgraded again.
        cluster.startWithoutWaiting(released, "n3");
        Await.until(
                () -> "n3 did not ask for an upgrade:\n" + cluster.host("n3").output(),
                () -> cluster.host("n3").output().contains("upgrade this host"));
        assertThat(features.ask("put")).isEqualTo("done");
        cluster.kill("n3");
        cluster.start(current, "n3");
        cluster.lockstep("transfer", "n3", "--all-groups");
        assertUnchanged(oldClient, newClient);
        releaseAll();
    }

    /** Tries every host under a leader of each version. Only n3 runs the release. */
    private void assertNewFeaturesAreRefused(Program features) throws Exception {
        for (String leader : List.of("n1", "n3")) {
            cluster.lockstep("transfer", leader, "--all-groups");
            for (String feature : NEW_FEATURES) {
                assertThat(features.ask(feature))
                        .as(feature)
                        .matches("REFUSED: .*(\\[n3] run an older version|upgrade this host).*");
                assertThat(features.ask("put")).isEqualTo("done");
            }
            for (String node : NODES) {
                String outcome;
                do {
                    outcome = cluster.host(node).ask(NEW_COMMAND);
                } while (outcome.startsWith("BEHIND"));
                assertThat(outcome)
                        .startsWith("REFUSED")
                        .contains(node.equals("n3") ? "upgrade this host" : "[n3] run an older");
            }
        }
        assertUnchanged(oldClient); // n3 leads, so it has not halted
    }

    /** Restarts a host after the others have compacted what it missed, and reads its replica. */
    private void restart(String node, Version version, String leader) throws Exception {
        cluster.lockstep("transfer", leader, "--all-groups");
        cluster.kill(node);
        create("step-" + descriptions.size());
        cluster.snapshot();
        cluster.start(version, node);
        Await.until(
                () -> node + " did not install a snapshot of each group",
                () ->
                        cluster.get(node, "/metrics")
                                        .body()
                                        .lines()
                                        .filter(line -> line.contains("event=\"installed\""))
                                        .filter(line -> !line.endsWith(" 0.0"))
                                        .count()
                                == 2);
        cluster.lockstep("transfer", node, "--all-groups");
        assertUnchanged(oldClient, newClient);

        // Both versions must apply a release and a revocation alike.
        String name = owners.keySet().iterator().next();
        release(name);
        String description = newClient.ask("describe " + name);
        descriptions.put(name, description);
        cluster.lockstep("transfer", leader, "--all-groups");
        assertThat(oldClient.ask("describe " + name)).isEqualTo(description);
    }

    private void create(String name) throws Exception {
        create(oldClient, name + "-old");
        create(newClient, name + "-new");
    }

    private void create(Program client, String name) throws Exception {
        String description = client.ask("create " + name);
        descriptions.put(name, description);
        owners.put(name, client);
        assertThat(description)
                .startsWith("locked=true permits=1 long=42 tokens=2 kept=second ")
                .contains("answer=" + descriptions.size() + " ", "key=leased")
                .doesNotContain("temporary");
    }

    private void assertUnchanged(Program... clients) throws Exception {
        for (Program client : clients) {
            for (String name : descriptions.keySet()) {
                assertThat(client.ask("describe " + name)).isEqualTo(descriptions.get(name));
            }
        }
    }

    private void releaseAll() throws Exception {
        for (String name : List.copyOf(owners.keySet())) {
            release(name);
        }
    }

    private void release(String name) throws Exception {
        assertThat(owners.remove(name).ask("release " + name))
                .as(name)
                .isEqualTo("handedOver=[true, true, true] lease=true watched=[leased]");
    }

    /** A GET changes nothing, and a route that takes POST answers it with 405. */
    private void assertReleasedRoutesExist() throws Exception {
        Path page = Release.LATEST.source().resolve("docs/reference/admin-api.md");
        List<String> routes = Names.in(Files.readString(page), "`(?:GET|POST) (/v1/[\\w/-]+)`");
        for (String route : routes) {
            assertThat(cluster.get("n1", route).statusCode()).as(route).isNotEqualTo(404);
        }
        assertThat(cluster.get("n1", "/v1/missing").statusCode()).isEqualTo(404);
    }

    private void releasedCommand(String... arguments) throws Exception {
        List<String> words = new ArrayList<>(cluster.endpoints());
        words.addAll(List.of(arguments));
        released.run(Version.COMMAND, words.toArray());
    }
}
