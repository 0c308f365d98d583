package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.TypedClient;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Five hosts on real sockets with TLS, which each list only themselves and share a resolver. */
@Tag("slow")
class RegionsTest {
    private static final List<String> NODES = List.of("n1", "n2", "n3", "n4", "n5");
    private static final List<NodeId> NORTH = ids("n1", "n2", "n3");
    private static final List<NodeId> SOUTH = ids("n3", "n4", "n5");
    private static final RaftOptions PATIENT =
            RaftOptions.defaults().with().proposalTimeout(Duration.ofMinutes(1)).build();

    @TempDir Path root;
    private final Map<NodeId, PeerAddress> registry = new ConcurrentHashMap<>();
    private final Map<String, RaftHost> hosts = new TreeMap<>();

    private static List<NodeId> ids(String... nodes) {
        return Stream.of(nodes).map(NodeId::of).toList();
    }

    @AfterEach
    void stopAll() throws IOException {
        for (RaftHost host : hosts.values()) {
            host.close();
        }
    }

    private void createCertificate() throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        String names = "SAN=dns:" + String.join(",dns:", NODES);
        command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-dname", "CN=shop", "-ext", names));
        command.addAll(List.of("-storepass", "secret", "-keystore", "keys.p12"));
        Process keytool =
                new ProcessBuilder(command)
                        .directory(root.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(root.resolve("keytool.log").toFile())
                        .start();
        assertThat(keytool.waitFor()).isZero();
    }

    /** Each start registers new ports, so no host can rely on an address that it has seen. */
    private void start(List<String> nodes) throws IOException {
        TlsOptions tls = TlsOptions.pkcs12(root.resolve("keys.p12"), "secret".toCharArray());
        for (String node : nodes) {
            try (var free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                NodeId id = NodeId.of(node);
                registry.put(id, new PeerAddress(id, "127.0.0.1", free.getLocalPort()));
            }
            RaftHost.Builder host =
                    RaftHost.builder()
                            .cluster("shop")
                            .options(PATIENT)
                            .storage(FileStorage.in(root.resolve(node)).withSegmentBytes(1 << 20))
                            .transport(NettyTransport.tls(tls));
            hosts.put(node, Regions.start(host, node, registry::get));
        }
    }

    private RaftGroup open(String node, String region) {
        return Regions.open(hosts.get(node), region, region.equals("north") ? NORTH : SOUTH);
    }

    private TypedClient<Stock.Add, String, Long> on(String node, String region) {
        return hosts.get(node).group(region).typed(Stock.CODECS);
    }

    private void assertStock(String region, long expected, String... nodes) {
        for (String node : nodes) {
            hosts.get(node).group(region).awaitReady().join();
            assertThat(on(node, region).read("tea").join())
                    .as("%s on %s", region, node)
                    .isEqualTo(expected);
        }
    }

    @Test
    void groupsAreCreatedImportedMovedAndReopened() throws Exception {
        createCertificate();
        start(NODES);
        Stream.of("n1", "n2", "n3")
                .map(
                        node ->
                                Regions.importStock(
                                        hosts.get(node), "north", NORTH, Map.of("tea", 1_000L)))
                .toList()
                .forEach(CompletableFuture::join);
        Stream.of("n3", "n4", "n5").forEach(node -> open(node, "south"));
        on("n1", "north").propose(new Stock.Add("tea", 1)).join();
        on("n5", "south").propose(new Stock.Add("tea", 7)).join();
        assertThatThrownBy(() -> Regions.open(hosts.get("n1"), "east", ids("n1", "n2", "n9")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageEndingWith("[n9]");

        open("n4", "north");
        Regions.move(hosts.get("n2").group("north"), ids("n2", "n3", "n4")).join();
        open("n5", "north");
        Regions.move(hosts.get("n4").group("north"), ids("n3", "n4", "n5")).join();
        on("n5", "north").propose(new Stock.Add("tea", 1)).join();
        stopAll();

        // None of the first hosts of the north runs yet, so its members must dial each other.
        start(List.of("n4", "n5"));
        Stream.of("n4", "n5").forEach(node -> open(node, "north"));
        assertStock("north", 1_002, "n4", "n5");
        start(List.of("n1", "n2", "n3"));
        open("n3", "north");
        Stream.of("n3", "n4", "n5").forEach(node -> open(node, "south"));
        assertStock("north", 1_002, "n3");
        assertStock("south", 7, "n3", "n4", "n5");
        assertThat(hosts.get("n4").findings())
                .map(HostFinding::message)
                .noneMatch(message -> message.contains("no address"));
    }
}
