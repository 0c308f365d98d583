package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.harness.client.NodeClient;
import dev.lockstep.raft.harness.client.Outcome;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The procedures of the operations manual under load, administered only through the CLI. */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class OperationsIT {
    private static final List<String> NODES = List.of("n1", "n2", "n3", "n4", "n5", "n6");
    private static final List<String> FIRST_THREE = NODES.subList(0, 3);
    private static final List<String> LAST_FIVE = NODES.subList(1, 6);

    private static final int CHECK_FAILED = 1;

    @TempDir private Path directory;

    @Test
    void acknowledgedWritesSurviveGrowthReplacementRestartsAndRestore() throws Exception {
        try (var original = new OperatedCluster(directory, "original", NODES, FIRST_THREE);
                var restored =
                        new OperatedCluster(directory, "restored", FIRST_THREE, List.of("n1"))) {
            try {
                Path backup = directory.resolve("kv.backup");
                List<String> beforeBackup = operateAndDestroy(original, backup);
                restore(restored, backup);
                for (String node : FIRST_THREE) {
                    try (NodeClient client = restored.client(node)) {
                        assertThat(UniqueWrites.missing(client, beforeBackup))
                                .as("writes lost on %s", node)
                                .isEmpty();
                        assertThat(client.<String>run(jedis -> jedis.set(node, "restored")))
                                .isInstanceOf(Outcome.Done.class);
                    }
                }
                assertThat(original.processes().unexpectedExits()).isEmpty();
                assertThat(restored.processes().unexpectedExits()).isEmpty();
            } catch (AssertionError | Exception e) {
                throw new AssertionError(e + "\n" + original.report() + restored.report(), e);
            }
        }
    }

    /** Returns the keys that were acknowledged before the backup began. */
    private static List<String> operateAndDestroy(OperatedCluster cluster, Path backup)
            throws Exception {
        cluster.start("n1", "n2", "n3");
        assertHealthy(cluster, FIRST_THREE, 1);
        try (var load = new UniqueWrites(NODES.stream().map(cluster::client).toList())) {
            load.awaitProgress("n1");
            grow(cluster, load);
            replaceDeadLeader(cluster, load);
            for (String node : LAST_FIVE) {
                drainAndRestart(cluster, node);
                load.awaitProgress(node);
            }
            cluster.lockstep("balance");

            // A follower may not have applied the latest writes yet. The call is in-process, since
            // starting a JVM would give it time to catch up.
            String follower = leader(cluster).equals("n2") ? "n3" : "n2";
            List<String> beforeBackup = load.acknowledged();
            cluster.lockstep("backup", backup.toString(), "--node", follower, "--compress");
            load.awaitProgress(follower);
            for (String node : LAST_FIVE) {
                cluster.destroy(node);
            }
            return beforeBackup;
        }
    }

    private static void grow(OperatedCluster cluster, UniqueWrites load) throws Exception {
        cluster.start("n4", "n5");
        cluster.lockstep("snapshot", "--node", leader(cluster));
        cluster.lockstepJar("members", "add", "n4");
        cluster.lockstep("members", "add", "n5", "--learner");
        assertThat(members(cluster, "learners")).containsExactly("n5");
        cluster.lockstep("members", "promote", "n5");
        assertHealthy(cluster, NODES.subList(0, 5), 2);
        load.awaitProgress("n4");
        load.awaitProgress("n5");
    }

    private static void replaceDeadLeader(OperatedCluster cluster, UniqueWrites load)
            throws Exception {
        cluster.lockstep("transfer", "n1");
        cluster.destroy("n1");
        cluster.start("n6");
        load.awaitProgress("n2");
        assertThat(failuresTolerated(cluster.lockstep(CHECK_FAILED, "status", "--json")))
                .isLessThan(2);
        cluster.lockstep("members", "replace", "n1", "n6");
        assertHealthy(cluster, LAST_FIVE, 2);
        load.awaitProgress("n6");
    }

    private static void drainAndRestart(OperatedCluster cluster, String node) throws Exception {
        cluster.lockstep("transfer", node); // gives the drain a leadership to move
        cluster.lockstep("status", "--wait", "--safe-to-stop", node);
        cluster.lockstep("drain", node);
        assertThat(leader(cluster)).isNotEqualTo(node);
        cluster.processes().stop(node);
        cluster.start(node);
        assertHealthy(cluster, LAST_FIVE, 2);
    }

    private static void restore(OperatedCluster cluster, Path backup) throws Exception {
        Path data = cluster.processes().node("n1").data();
        cluster.lockstepJar(
                "storage",
                "restore",
                backup.toString(),
                "--into=" + data,
                "--cluster=restored",
                "--node=n1",
                "--voters=n1",
                "--yes");
        cluster.start("n1");
        assertHealthy(cluster, List.of("n1"), 0);
        cluster.lockstep(CHECK_FAILED, "status", "--safe-to-stop", "n1");
        cluster.start("n2", "n3");
        cluster.lockstep("members", "add", "n2");
        cluster.lockstep("members", "add", "n3");
        assertHealthy(cluster, FIRST_THREE, 1);
    }

    private static void assertHealthy(OperatedCluster cluster, List<String> voters, int tolerated) {
        assertThat(failuresTolerated(cluster.lockstep("status", "--wait", "--json")))
                .isEqualTo(tolerated);
        assertThat(members(cluster, "voters")).containsExactlyInAnyOrderElementsOf(voters);
    }

    private static int failuresTolerated(String status) {
        return JsonParser.parseString(status).getAsJsonObject().get("failuresTolerated").getAsInt();
    }

    private static String leader(OperatedCluster cluster) throws InterruptedException {
        return Await.value(
                Await.DEFAULT_TIMEOUT,
                () -> "the group has no leader",
                () ->
                        group(cluster).get("leader") instanceof JsonPrimitive name
                                ? name.getAsString()
                                : null);
    }

    private static List<String> members(OperatedCluster cluster, String kind) {
        return group(cluster).getAsJsonArray(kind).asList().stream()
                .map(JsonElement::getAsString)
                .toList();
    }

    private static JsonObject group(OperatedCluster cluster) {
        return JsonParser.parseString(cluster.lockstep("members", "list", "--json"))
                .getAsJsonObject()
                .getAsJsonArray("groups")
                .get(0)
                .getAsJsonObject();
    }
}
