package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.TestCluster.seeded;
import static dev.lockstep.raft.client.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.spi.ReadLevel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A client behind a proxy that balances connections, and dials only after their first bytes. */
@Tag("slow")
@Timeout(90)
class ProxiedClientTest {
    private static final Payload X = Payload.of("x");

    /** Some proxies need the five bytes of a TLS record's header to rule that protocol out. */
    private static final int DETECTION_BYTES = 5;

    /** Counts as silence, but is too short for a redial. */
    private static final Duration PAUSE = Duration.ofMillis(1100);

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Socket> accepted = new CopyOnWriteArrayList<>();
    @TempDir Path directory;
    private TestCluster cluster;
    private ServerSocket proxy;
    private volatile String backend = "n1";

    /** Gives the backends of the next connections, before {@link #backend} applies. */
    private final Queue<String> nextBackends = new ConcurrentLinkedQueue<>();

    /** Completes when a frozen host's responses are relayed again. */
    private final Map<String, CompletableFuture<Void>> frozen = new ConcurrentHashMap<>();

    @BeforeEach
    void start() throws IOException {
        cluster = new TestCluster(directory);
        proxy = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    }

    @AfterEach
    void stop() throws IOException {
        proxy.close();
        frozen.keySet().forEach(this::thaw);
        cluster.close();
        threads.shutdown();
    }

    private String address() {
        return "127.0.0.1:" + proxy.getLocalPort();
    }

    private void serveThroughProxy() throws IOException {
        cluster.start("n1", "n2", "n3");
        for (String node : cluster.hosts.keySet()) {
            cluster.serve(node, ClientServer.builder());
        }
        Map<String, Address> backends = new HashMap<>();
        cluster.servers.forEach(
                (node, server) -> backends.put(node, Address.parse(server.address())));
        cluster.hosts.values().forEach(host -> host.advertise("client", address()));
        for (var host : cluster.hosts.values()) {
            for (String node : backends.keySet()) {
                until(() -> address().equals(host.attributes(NodeId.of(node)).get("client")));
            }
        }
        var unused =
                threads.submit(
                        () -> {
                            while (true) {
                                Socket client = proxy.accept();
                                accepted.add(client);
                                String node =
                                        Objects.requireNonNullElse(nextBackends.poll(), backend);
                                Address to = backends.get(node);
                                var unusedRelay = threads.submit(() -> relay(client, node, to));
                            }
                        });
    }

    private long relay(Socket client, String node, Address to) throws IOException {
        byte[] first = client.getInputStream().readNBytes(DETECTION_BYTES);
        try (client;
                Socket host = new Socket(to.host(), to.port())) {
            host.getOutputStream().write(first);
            var unused = threads.submit(() -> copy(host, client, node));
            return client.getInputStream().transferTo(host.getOutputStream());
        }
    }

    private Void copy(Socket from, Socket to, String node) throws IOException {
        byte[] bytes = new byte[8192];
        for (int n = from.getInputStream().read(bytes);
                n >= 0;
                n = from.getInputStream().read(bytes)) {
            frozen.getOrDefault(node, CompletableFuture.completedFuture(null)).join();
            to.getOutputStream().write(bytes, 0, n);
        }
        return null;
    }

    private void freeze(String node) {
        frozen.put(node, new CompletableFuture<>());
    }

    private void thaw(String node) {
        frozen.remove(node).complete(null);
    }

    /** The new host is no better than the silent one: both follow the same leader. */
    @Test
    void leavesASilentFollowerBeforeItsConnectionTimesOut() throws IOException {
        serveThroughProxy();
        cluster.local("n1").propose(X).join();
        String leader = cluster.local("n1").status().leader().value();
        List<String> followers =
                cluster.hosts.keySet().stream().filter(node -> !node.equals(leader)).toList();
        backend = followers.get(0);
        GroupClient group = cluster.remote(seeded(address()));
        group.propose(X).join();

        freeze(followers.get(0));
        backend = followers.get(1);

        assertThat(group.read(Payload.EMPTY, ReadLevel.LINEARIZABLE).join().asLong()).isEqualTo(2);
        assertThat(accepted.get(0).isClosed()).as("the first connection timed out").isFalse();
    }

    @Test
    void redialsWhileItsFirstConnectionIsNotGreeted() throws IOException {
        serveThroughProxy();
        cluster.local("n1").propose(X).join();
        freeze("n1");
        nextBackends.add("n1");
        backend = "n2";

        cluster.remote(seeded(address())).read(Payload.EMPTY).join();

        assertThat(accepted.get(0).isClosed()).as("the first connection timed out").isFalse();
    }

    @Test
    void repeatedBriefPausesOpenNoConnection() throws IOException {
        serveThroughProxy();
        GroupClient group = cluster.remote(seeded(address()));
        group.propose(X).join();

        for (int i = 0; i < 4; i++) {
            freeze("n1");
            long endNanos = System.nanoTime() + PAUSE.toNanos();
            CompletableFuture<?> write = group.propose(X);
            until(() -> System.nanoTime() - endNanos > 0);
            thaw("n1");
            write.join();
        }

        assertThat(accepted).hasSize(1);
    }

    @Test
    void leavesAHostWithoutPeersButKeepsTheConnectionForOtherGroups() throws IOException {
        serveThroughProxy();
        cluster.hosts.get("n1").open("own", List.of(NodeId.of("n1")), new TestCluster.Counter());
        RaftClient client = cluster.client(seeded(address()));
        GroupClient shared = client.group("g");
        shared.propose(X).join();
        client.group("own").propose(X).join();

        backend = "n2";
        cluster.partitioned.add("n1");
        until(() -> cluster.local("n1").status().leader() == null);

        assertThat(shared.read(Payload.EMPTY, ReadLevel.LINEARIZABLE).join().asLong()).isOne();
        assertThat(client.group("own").propose(X).join().asLong()).isEqualTo(2);
    }

    @Test
    void holdsOneConnectionBetweenRedials() throws IOException {
        serveThroughProxy();
        cluster.remote(seeded(address())).propose(X).join();

        cluster.partitioned.add("n1");

        until(() -> accepted.size() > 2 && accepted.stream().skip(1).allMatch(Socket::isClosed));
    }

    @Test
    void changesOfLeaderOpenNoConnection() throws IOException {
        serveThroughProxy();
        GroupClient group = cluster.remote(seeded(address()));
        group.propose(X).join();

        for (int i = 0; i < 5; i++) {
            until(() -> cluster.local("n1").status().leader() != null);
            cluster.local(cluster.local("n1").status().leader().value())
                    .transferLeadership(null)
                    .exceptionally(refused -> null)
                    .join();
            group.read(Payload.EMPTY, ReadLevel.LINEARIZABLE).join();
        }

        assertThat(accepted).hasSize(1);
    }

    @Test
    void firstBytesRevealNoTokenToAHostThatIsNotVerified() throws IOException {
        var unused = cluster.remote(seeded(address()).token("secret")).read(Payload.EMPTY);

        try (Socket silent = proxy.accept()) { // until the client gives up
            byte[] sent = silent.getInputStream().readAllBytes();

            assertThat(sent).hasSize(8);
            assertThat(new String(sent, StandardCharsets.ISO_8859_1)).doesNotContain("sec");
        }
    }
}
