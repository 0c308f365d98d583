package dev.lockstep.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.examples.kv.demo.RespClient;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.storage.FileStorage;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.AbstractList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the HTTP port of running nodes. */
@Timeout(60)
class KvNodeHttpTest {
    private static final ConditionFactory SOON = await().atMost(Duration.ofSeconds(30));

    @TempDir private Path data;

    private KvNode start(String node, List<PeerAddress> peers) throws Exception {
        return start(node, peers, peers.stream().map(PeerAddress::node).toList(), 0);
    }

    private KvNode start(String node, List<PeerAddress> peers, List<NodeId> founders, int http)
            throws Exception {
        InetAddress here = InetAddress.getLoopbackAddress();
        return KvNode.start(
                new KvNode.Config(
                        new ClusterId("http"),
                        NodeId.of(node),
                        peers,
                        founders,
                        FileStorage.in(data.resolve(node)),
                        new InetSocketAddress(here, 0),
                        new InetSocketAddress(here, http),
                        null,
                        false,
                        KvNode.options(Duration.ofSeconds(3))));
    }

    private static HttpResponse<String> get(KvNode node, String path) throws Exception {
        return get(node.httpPort(), path);
    }

    private static HttpResponse<String> get(int port, String path) throws Exception {
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                                .timeout(Duration.ofSeconds(10))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
    }

    private static void assertCountsFiveWrites(KvNode one) throws Exception {
        HttpResponse<String> metrics = get(one, "/metrics");
        assertThat(metrics.statusCode()).isEqualTo(200);
        assertThat(metrics.body())
                .contains("lockstep_groups{node=\"n1\"} 1.0")
                .contains("lockstep_ready{node=\"n1\"} 1.0")
                .contains("lockstep_log_write_seconds_bucket{")
                // A leader also proposes the memory limit.
                .containsPattern(
                        "lockstep_proposal_seconds_count\\{group=\"kv\",node=\"n1\"\\} [56]\\b")
                .contains("jvm_memory_used_bytes");
        assertThat(get(one, "/v1/node").body()).contains("\"maxmemory\"");
    }

    @Test
    @Tag("slow")
    void nodeReportsReadinessAndMetrics() throws Exception {
        List<Integer> ports = TestPorts.reserve(2);
        List<PeerAddress> peers =
                List.of(
                        PeerAddress.parse("n1=127.0.0.1:" + ports.get(0)),
                        PeerAddress.parse("n2=127.0.0.1:" + ports.get(1)));
        try (KvNode one = start("n1", peers)) {
            assertThat(get(one, "/live").statusCode()).isEqualTo(200);
            assertThat(get(one, "/ready").statusCode()).isEqualTo(503);
            assertThat(get(one, "/ready").body())
                    .isEqualTo("not ready\ngroup kv knows no leader\n");

            try (KvNode two = start("n2", peers)) {
                SOON.until(() -> get(one, "/ready").statusCode() == 200);
                SOON.until(() -> get(two, "/ready").statusCode() == 200);
                try (RespClient client =
                        RespClient.connect(one.redisPort(), Duration.ofSeconds(10))) {
                    for (int i = 0; i < 5; i++) {
                        client.call("SET", "k", "v" + i);
                    }
                }
                SOON.untilAsserted(() -> assertCountsFiveWrites(one));
            }
            SOON.until(() -> get(one, "/ready").statusCode() == 503);
            assertThat(get(one, "/live").statusCode()).isEqualTo(200);
        }
    }

    /** A host without groups is ready, and a node without its group isn't. */
    @Test
    void nodeIsNotReadyBeforeItsGroupOpens() throws Exception {
        List<Integer> ports = TestPorts.reserve(2);
        int http = ports.get(1);
        AtomicReference<String> seen = new AtomicReference<>("");
        List<NodeId> founders = // read just before the group opens
                new AbstractList<>() {
                    @Override
                    public NodeId get(int index) {
                        return NodeId.of("n1");
                    }

                    @Override
                    public int size() {
                        if (seen.get().isEmpty()) {
                            seen.set(ready(http));
                        }
                        return 1;
                    }
                };
        List<PeerAddress> peers = List.of(PeerAddress.parse("n1=127.0.0.1:" + ports.get(0)));
        try (KvNode one = start("n1", peers, founders, http)) {
            assertThat(seen).hasValue("not ready\nno group is open\n");
            SOON.until(() -> get(one, "/ready").statusCode() == 200);
        }
    }

    private static String ready(int port) {
        try {
            return get(port, "/ready").body();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }
}
