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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Socket> accepted = new CopyOnWriteArrayList<>();
    @TempDir Path directory;
    private TestCluster cluster;
    private ServerSocket proxy;
    private volatile String backend = "n1";

    @BeforeEach
    void start() throws IOException {
        cluster = new TestCluster(directory);
        proxy = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    }

    @AfterEach
    void stop() throws IOException {
        proxy.close();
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
                                Address to = backends.get(backend);
                                var unusedRelay = threads.submit(() -> relay(client, to));
                            }
                        });
    }

    private long relay(Socket client, Address to) throws IOException {
        byte[] first = client.getInputStream().readNBytes(DETECTION_BYTES);
        try (client;
                Socket host = new Socket(to.host(), to.port())) {
            host.getOutputStream().write(first);
            var unused =
                    threads.submit(
                            () -> host.getInputStream().transferTo(client.getOutputStream()));
            return client.getInputStream().transferTo(host.getOutputStream());
        }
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
