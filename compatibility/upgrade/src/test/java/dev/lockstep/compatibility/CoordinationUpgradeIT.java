package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Moves a coordination cluster of release 0.2 to this version while clients hold locks.
 *
 * <p>The checks are:
 *
 * <ul>
 *   <li>Coordination: every structure and session survives a crash, a backup set's restore and a
 *       rolling upgrade.
 *   <li>New coordination commands: they are refused beside a released member, and accepted after
 *       its upgrade.
 * </ul>
 */
class CoordinationUpgradeIT {
    private static final String[] NODES = {"n1", "n2", "n3"};
    private static final List<String> NEW_FEATURES =
            List.of("read-write-lock", "ttl", "lock-condition", "delete-prefix", "latch");

    /** The downgrade of a write lock that is not held. */
    private static final String NEW_COMMAND = "0206" + "00".repeat(16);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final Version current = Version.current();
    private Structures structures;
    private Version released;
    private CoordinationCluster cluster;
    private Program oldClient;
    private Program newClient;

    @BeforeEach
    void startReleasedCluster() throws Exception {
        released = Release.SECOND.version();
        cluster = new CoordinationCluster(directory, "upgraded", CoordinationHost.class, NODES);
        cluster.start(released, NODES);
        oldClient = cluster.client(released);
        newClient = cluster.client(current);
        structures = new Structures(oldClient, newClient);
        structures.create("in-snapshot");
        cluster.snapshot();
        structures.create("in-log");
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
        cluster.lockstep(released, "backup", set.toString(), "--all-groups", "--compress");
        cluster.kill(NODES);

        cluster.start(current, NODES);
        structures.assertUnchanged(oldClient, newClient);
        cluster.lockstep(released, "status", "--wait");
        structures.releaseAll();
        cluster.close();

        cluster = new CoordinationCluster(directory, "restored", CoordinationHost.class, "n1");
        cluster.restore(current, set, "n1");
        structures.assertUnchanged(cluster.client(current));
    }

    @Test
    @Tag("extended")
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
        cluster.awaitOutput("n3", "upgrade this host");
        assertThat(features.ask("put")).isEqualTo("done");
        cluster.kill("n3");
        cluster.start(current, "n3");
        cluster.lockstep("transfer", "n3", "--all-groups");
        structures.assertUnchanged(oldClient, newClient);
        structures.releaseAll();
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
        structures.assertUnchanged(oldClient); // n3 leads, so it has not halted
    }

    /** Restarts a host after the others have compacted what it missed, and reads its replica. */
    private void restart(String node, Version version, String leader) throws Exception {
        cluster.lockstep("transfer", leader, "--all-groups");
        cluster.kill(node);
        structures.create("step-" + structures.size());
        cluster.snapshot();
        cluster.start(version, node);
        cluster.awaitInstalledSnapshots(node, 2);
        cluster.lockstep("transfer", node, "--all-groups");
        structures.assertUnchanged(oldClient, newClient);

        // Both versions must apply a release and a revocation alike.
        String name = structures.releaseOldest();
        cluster.lockstep("transfer", leader, "--all-groups");
        structures.assertUnchanged(oldClient, name);
    }
}
