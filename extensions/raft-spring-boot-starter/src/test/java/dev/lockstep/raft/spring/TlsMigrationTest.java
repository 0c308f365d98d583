package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedLong;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Takes a cluster from plaintext to TLS by its configuration, as {@code tls.md} describes. */
@Tag("slow")
@Timeout(240)
class TlsMigrationTest {
    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final String PLAINTEXT = "plaintext";
    private static final String TLS = "tls";

    @AutoClose private final HeldPorts ports = new HeldPorts();
    @TempDir Path directory;
    private final Map<String, Path> files = new HashMap<>();
    private final Map<String, String> clientPorts = new HashMap<>();
    private final Map<String, Node> running = new HashMap<>();
    private String peers;

    private record Node(RaftHost host, Coordination member, ClientServer server) {
        void close() throws IOException {
            server.close();
            member.close();
            host.close();
        }
    }

    @BeforeEach
    void prepare() throws Exception {
        TestKeys keys = new TestKeys(directory);
        files.put("ca", keys.issue("ca", "ca"));
        files.put("client-ca", keys.issue("client-ca", "client-ca"));
        files.put("app", keys.issue("app", "client-ca"));
        peers = String.join(",", ports.next("n1"), ports.next("n2"), ports.next("n3"));
        for (String node : NODES) {
            files.put(node, keys.issue(node, "ca"));
            clientPorts.put(node, ports.next(node).split("=", 2)[1]);
        }
        ports.letHostsListen();
    }

    @AfterEach
    void stop() throws IOException {
        for (Node node : running.values()) {
            node.close();
        }
    }

    private Map<String, Object> settings(String node, String step) {
        Map<String, Object> keys = new HashMap<>();
        keys.put("cluster", "shop");
        keys.put("node", node);
        keys.put("peers", peers);
        keys.put("storage.directory", directory.resolve(node).toString());
        keys.put("storage.segment-bytes", "4MiB");
        keys.put("client-server.listen", clientPorts.get(node));
        keys.put("client.seeds", String.join(",", clientPorts.values()));
        keys.put("client.timeout", "30s");
        if (!step.equals(TLS)) {
            List.of("transport", "client-server", "client")
                    .forEach(section -> keys.put(section + ".plaintext", "true"));
        }
        if (!step.equals(PLAINTEXT)) {
            keys.put("tls.certificate", files.get(node).toString());
            keys.put("tls.trusted", files.get("ca").toString());
            keys.put("client-server.tls.certificate", files.get(node).toString());
            keys.put("client-server.tls.trusted", files.get("client-ca").toString());
            keys.put("client.tls.certificate", files.get("app").toString());
            keys.put("client.tls.trusted", files.get("ca").toString());
        }
        if (step.startsWith("dial-")) {
            keys.put("tls-migration", step);
        }
        return keys;
    }

    private void start(String node, String step) throws IOException {
        HostConfig config = HostConfig.loader().map(settings(node, step)).load();
        RaftHost host = config.hostBuilder().start();
        running.put(
                node,
                new Node(
                        host,
                        Coordination.open(host),
                        config.clientServer().orElseThrow().start(host)));
    }

    private RaftClient client(String step) {
        return HostConfig.loader().map(settings("n1", step)).loadClient().build();
    }

    private long warnings(String node) {
        return running.get(node).host().findings().stream()
                .filter(HostFinding::isAlarm)
                .filter(finding -> finding.message().contains("accepts plaintext"))
                .count();
    }

    @Test
    void rollingRestartsLoseNoWriteOrLockAndEndWithPlaintextRefused() throws Exception {
        for (String node : NODES) {
            start(node, PLAINTEXT);
        }
        AtomicBoolean writes = new AtomicBoolean(true);
        AtomicLong acknowledged = new AtomicLong();
        try (RaftClient client = client("dial-plaintext");
                RaftClient withoutTls = client(PLAINTEXT);
                Coordination app = Coordination.connect(client.group(Coordination.DEFAULT_GROUP))) {
            Permit lock = app.lock("job").acquireAsync().join();
            DistributedLong counter = app.atomicLong("writes");
            CompletableFuture<Void> load =
                    CompletableFuture.runAsync(
                            () -> {
                                while (writes.get()) {
                                    assertThat(counter.incrementAndGet())
                                            .isEqualTo(acknowledged.incrementAndGet());
                                }
                            },
                            task -> new Thread(task).start());

            for (String step : List.of("dial-plaintext", "dial-tls", TLS)) {
                withoutTls.group(Coordination.DEFAULT_GROUP).openSession().join().close();
                for (String node : NODES) {
                    running.remove(node).close();
                    start(node, step);
                    running.get(node).host().group(Coordination.DEFAULT_GROUP).awaitReady().join();
                    long before = acknowledged.get();
                    await().atMost(Duration.ofSeconds(30))
                            .until(() -> load.isDone() || acknowledged.get() > before + 10);
                    assertThat(warnings(node)).isEqualTo(step.equals(TLS) ? 0 : 2);
                }
            }
            writes.set(false);
            load.join();

            assertThat(lock.isHeld()).isTrue();
            assertThat(counter.get()).isEqualTo(acknowledged.get());
        }
        try (RaftClient refused =
                RaftClient.builder()
                        .cluster("shop")
                        .seeds(clientPorts.get("n1"))
                        .timeout(Duration.ofSeconds(1))
                        .build()) {
            assertThatThrownBy(() -> refused.group(Coordination.DEFAULT_GROUP).openSession().join())
                    .hasCauseInstanceOf(NotDone.class)
                    .hasMessageContaining("both ends or neither use TLS");
        }
        running.remove("n3").close();
        start("n3", PLAINTEXT);
        await().until(
                        () ->
                                running.get("n3").host().findings().stream()
                                        .anyMatch(each -> each.message().contains("requires TLS")));
    }

    @Test
    void stepOpensOnlyThePortsThatAllowPlaintext() throws IOException {
        Map<String, Object> keys = settings("n1", "dial-tls");
        keys.remove("client-server.plaintext");
        HostConfig config = HostConfig.loader().map(keys).load();
        RaftHost host = config.hostBuilder().start();
        running.put(
                "n1",
                new Node(
                        host,
                        Coordination.open(host),
                        config.clientServer().orElseThrow().start(host)));
        assertThat(warnings("n1")).isOne();

        keys.remove("transport.plaintext");
        assertThatThrownBy(() -> HostConfig.loader().map(keys).load())
                .hasMessageContaining("transport.plaintext=true");
        keys.put("tls-migration", "yes");
        assertThatThrownBy(() -> HostConfig.loader().map(keys).load())
                .hasMessageContaining("dial-plaintext or dial-tls");
    }
}
