package dev.lockstep.raft.cli;

import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EndpointChoiceTest {
    @Test
    @Tag("slow")
    void statusPrefersAnEndpointThatCanAskTheLeader(@TempDir Path directory) throws IOException {
        List<String> nodes = List.of("n1", "n2", "n3");
        try (Socket closedPort = new Socket();
                CounterCluster cluster = new CounterCluster("c", RaftOptions.defaults(), nodes)) {
            closedPort.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            for (String node : nodes) {
                AdminServer.Builder admin = AdminServer.builder().listen("127.0.0.1:0");
                if (node.equals("n3")) {
                    admin.advertise("127.0.0.1:" + closedPort.getLocalPort());
                }
                cluster.start(node, directory.resolve(node), admin.build())
                        .open("g", new CounterCluster.Counter());
            }
            int port = cluster.host("n3").extension(AdminServer.class).port();
            String endpoints = cluster.endpoint("n1") + ",127.0.0.1:" + port;

            await().atMost(Duration.ofMinutes(1))
                    .ignoreExceptions()
                    .untilAsserted(
                            () -> {
                                cluster.host("n3").group("g").ensureLeader(NodeId.of("n3")).join();
                                Run.of(Map.of(), "status --endpoints", cluster.endpoint("n1"))
                                        .fails(1, "not confirmed as healthy");
                                Run.of(Map.of(), "status --endpoints", endpoints)
                                        .prints("as seen from n3");
                            });
        }
    }
}
