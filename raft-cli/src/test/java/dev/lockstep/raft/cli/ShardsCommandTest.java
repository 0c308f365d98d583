package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.shards.Shards;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringWriter;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands on real hosts with shards. */
@Tag("slow")
class ShardsCommandTest {
    private static final String TOKEN = "a-token-for-the-tests";
    private static final int COUNT = 4;
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults().with().heartbeatInterval(Duration.ofMillis(30)).build();

    @TempDir Path root;
    private CounterCluster cluster;
    private String contact = "n1";

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    void shardsGrowAndTheirBackupRestoresOntoTheSameAndOntoFewerHosts() throws Exception {
        start("old", 4, nodes(3));
        for (int shard = 0; shard < COUNT; shard++) {
            shards("n1").shard(shard).propose(Payload.of(100L + shard)).join();
        }
        run("shards hosts n1,n2,n3,n4 --dry-run").prints("3 replicas to copy", "Nothing was");
        assertThat(shards("n1").status().version()).isOne();
        run("shards hosts n1,n2,n3,n4")
                .prints("shards hosts n1,n2,n3 --set s", "settled on n1,n2,n3,n4");
        run("shards hosts n1,n2,n3,n4").prints("0 replicas to copy", "is settled");
        assertHealthy();
        await().untilAsserted(
                        () ->
                                assertThat(metrics("n4"))
                                        .contains(
                                                "lockstep_shards_replicas{node=\"n4\",set=\"s\"} 3.0",
                                                "lockstep_shards_wanted{node=\"n4\",set=\"s\"} 3.0"));
        Path backup = root.resolve("backup");
        run("backup --all-groups", backup).prints("s-directory: saved", "is complete");

        restore(backup, "same", 4, "--keep-voters");
        assertData();
        await().untilAsserted(() -> run("shards status").fails(1, "RESTORED", "Set the host list"));
        run("shards hosts n1,n2,n3,n4").prints("is settled");
        assertData();

        restore(backup, "fewer", 3, "--voters=n1,n2,n3");
        run("shards hosts n1,n2,n3,n4").fails(3, "n4 is unknown or down");
        run("shards hosts n1,n2,n3").prints("is settled");
        assertData();
        assertHealthy();
    }

    @Test
    void mistakesChangeNothingAndTheWaitOutlastsItsEndpoint() throws Exception {
        start("c", 4, nodes(3));
        run("shards hosts n1,n2,n9").fails(3, "n9 is unknown");
        run("shards hosts n1,n2").fails(3, "need as many hosts");
        run("shards hosts n1,n2,n2").fails(2, "each host once");
        run("shards hosts n1,n2,n4 --set t").fails(2, "the sets are s");
        Run.of(Map.of(), "shards hosts n1,n2,n4 -e", cluster.endpoint("n1"))
                .fails(5, "needs credentials");
        run("members add n4 -g s-0-of-4").fails(3, "shards hosts");
        run("members remove n3 --all-groups").fails(3, "shards hosts");
        assertThat(
                        post(
                                "/v1/members",
                                "{'group':'s-directory','steps':[{'node':'n3','action':'REMOVE'}]}"))
                .isEqualTo(409);
        for (String body : List.of("{}", "{'hosts':[]}", "{'hosts':[null]}", "{'hosts':['n 1']}")) {
            assertThat(post("/v1/shards/hosts", body)).as(body).isEqualTo(400);
        }
        run("transfer n2 -g s-0-of-4").fails(3, "lockstep drain");
        assertThat(shards("n1").status().version()).isOne();
        reset("n2", "s-0-of-4").prints("is a voter again");
        reset("n3", "s-directory").prints("is a voter again");
        run("drain n1").prints("leads no group");
        run("drain n1 --undo").prints("may lead again");

        // A listed host that is down blocks the moves towards it.
        run("shards hosts n1,n2,n3,n4").prints("is settled");
        cluster.host("n4").close();
        StringWriter warnings = new StringWriter();
        CompletableFuture<Run> waiting =
                CompletableFuture.supplyAsync(() -> run(warnings, "shards hosts n2,n3,n4"));
        await().untilAsserted(() -> assertThat(warnings.toString()).contains("HOST_DOWN"));
        await().untilAsserted(() -> run("shards status").fails(1, "HOST_DOWN", "Start the host"));
        await().untilAsserted(
                        () ->
                                assertThat(metrics("n2"))
                                        .containsPattern(
                                                "lockstep_shards_moves.blocked=\"true\".*HOST_DOWN.*} [1-9]"));
        await().untilAsserted(() -> assertThat(run("doctor").out()).contains("HOST_DOWN"));
        cluster.host("n1").extension(AdminServer.class).close();
        startHost("c", "n4", nodes(3));
        waiting.join().prints("settled on n2,n3,n4", "does not need n1");

        contact = "n2";
        cluster.host("n1").close();
        assertHealthy();
    }

    @Test
    void recoveredHostIsShownWithItsReplicas() throws Exception {
        start("c", 3, nodes(3));
        shards("n1").awaitSettled().join();
        cluster.host("n3").close();
        run(
                        "storage recover-group --yes --index-floor 1000 --group s-0-of-4 --into",
                        root.resolve("newn3"),
                        root.resolve("cn3"))
                .prints("s-0-of-4");
        startHost("new", "n3", nodes(3));

        await().untilAsserted(
                        () ->
                                assertThat(
                                                run("shards status")
                                                        .fails(1, "RESTORED", "must be kept")
                                                        .out())
                                        .doesNotContain("DISK_LOST")
                                        .containsPattern("n3 +listed +4"));
        assertThat(shards("n1").plan(nodes(3)).join().changes())
                .allMatch(change -> change.shard() == 0);
    }

    @Test
    void commandsSayWhyADifferingReplicaGetsNoVote() throws Exception {
        List<RaftGroup> plain = new ArrayList<>();
        cluster = new CounterCluster("c", OPTIONS, nodes(4));
        for (String node : nodes(4)) {
            RaftHost host =
                    cluster.start(
                            node, root.resolve(node), AdminServer.builder().token(TOKEN).build());
            Shards.builder("s", 1)
                    .initialHosts(nodes(3))
                    .machine(group -> new Hashing(node.equals("n4") ? 2 : 1))
                    .start(host);
            plain.add(
                    host.open(
                            "plain",
                            nodes(3).stream().map(NodeId::of).toList(),
                            new Hashing(node.equals("n4") ? 2 : 1)));
        }
        nodes(4).forEach(node -> shards(node).awaitReady().join());
        shards("n1").shard(0).propose(Payload.of(1)).join();
        run("shards hosts n1,n2,n4 --no-wait").prints("The list is set");

        await().untilAsserted(
                        () ->
                                run("shards status")
                                        .fails(1, "REFUSED", "n4 has a state that differs"));
        await().untilAsserted(() -> run("members list -g s-0-of-1").prints("differs"));
        await().untilAsserted(
                        () ->
                                assertThat(run("status").out())
                                        .contains("the learner n4 has a state that differs"));
        run("shards hosts n1,n2,n3").prints("is settled");

        plain.get(0).awaitReady().join();
        plain.get(0).propose(Payload.of(1)).join();
        run("members add n4 -g plain").fails(3, "n4 has a state that differs");
    }

    private static final class Hashing extends ClusterCommandsTest.Stateless {
        private final long hash;

        Hashing(long hash) {
            this.hash = hash;
        }

        @Override
        public OptionalLong stateHash() {
            return OptionalLong.of(hash);
        }
    }

    private void assertHealthy() {
        run("status --wait").prints("is healthy");
        await().untilAsserted(
                        () -> {
                            Run doctor = run("doctor --json");
                            List<String> passed = new ArrayList<>();
                            for (var each : doctor.json().getAsJsonArray("findings")) {
                                String check = each.getAsJsonObject().get("check").getAsString();
                                if (each.getAsJsonObject()
                                        .get("status")
                                        .getAsString()
                                        .equals("OK")) {
                                    passed.add(check);
                                } else {
                                    // These depend on the machine, or on a schedule.
                                    assertThat(check)
                                            .as("%s", each)
                                            .isIn(
                                                    "backup",
                                                    "sync",
                                                    "disk",
                                                    "descriptors",
                                                    "timers");
                                }
                            }
                            assertThat(passed).contains("shards");
                        });
    }

    private void assertData() {
        for (int shard = 0; shard < COUNT; shard++) {
            String group = "s-" + shard + "-of-" + COUNT;
            long expected = 100L + shard;
            await().ignoreExceptions()
                    .untilAsserted(
                            () -> {
                                String node =
                                        run("members list --json -g", group)
                                                .json()
                                                .getAsJsonArray("groups")
                                                .get(0)
                                                .getAsJsonObject()
                                                .get("leader")
                                                .getAsString();
                                assertThat(
                                                cluster.host(node)
                                                        .group(group)
                                                        .read(Payload.EMPTY)
                                                        .join()
                                                        .asLong())
                                        .isEqualTo(expected);
                            });
        }
    }

    private void restore(Path backup, String name, int hosts, String voters) throws IOException {
        cluster.close();
        for (String node : nodes(hosts)) {
            run(
                            "storage restore --yes --cluster",
                            name,
                            "--node",
                            node,
                            voters,
                            "--into",
                            root.resolve(name + node),
                            backup)
                    .prints("Created", "lockstep shards hosts");
        }
        start(name, hosts, nodes(3));
    }

    private void start(String name, int hosts, List<String> initial) throws IOException {
        cluster = new CounterCluster(name, OPTIONS, nodes(hosts));
        for (String node : nodes(hosts)) {
            startHost(name, node, initial);
        }
        nodes(hosts).forEach(node -> shards(node).awaitReady().join());
    }

    private void startHost(String name, String node, List<String> initial) throws IOException {
        RaftHost host =
                cluster.start(
                        node,
                        root.resolve(name + node),
                        AdminServer.builder().token(TOKEN).build());
        Shards.builder("s", COUNT)
                .initialHosts(initial)
                .machine(group -> new CounterCluster.Counter())
                .start(host);
    }

    private Shards shards(String node) {
        return Shards.on(cluster.host(node)).get(0);
    }

    private String metrics(String node) throws IOException {
        try (InputStream in =
                URI.create(cluster.endpoint(node) + "/metrics").toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private int post(String path, String body) throws IOException {
        var http =
                (HttpURLConnection)
                        URI.create(cluster.endpoint(contact) + path).toURL().openConnection();
        http.setDoOutput(true);
        http.setRequestProperty("Authorization", "Bearer " + TOKEN);
        http.setRequestProperty("Content-Type", "application/json");
        http.getOutputStream().write(body.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
        return http.getResponseCode();
    }

    /** Reruns once if the transfer off the node timed out, as it does while the disk stalls. */
    private Run reset(String node, String group) {
        String command = "reset " + node + " --group " + group;
        Run first = run(command);
        return first.err().contains("transfer was not confirmed") ? run(command) : first;
    }

    private Run run(String words, Object... more) {
        return run(new StringWriter(), words, more);
    }

    private Run run(StringWriter err, String words, Object... more) {
        return Run.of(
                Map.of(
                        "LOCKSTEPCTL_ENDPOINTS",
                        cluster.endpoint(contact),
                        "LOCKSTEPCTL_TOKEN",
                        TOKEN),
                err,
                words.startsWith("shards hosts") || words.contains("--wait")
                        ? words + " --timeout 60s"
                        : words,
                more);
    }

    private static List<String> nodes(int count) {
        return IntStream.rangeClosed(1, count).mapToObj(i -> "n" + i).toList();
    }
}
