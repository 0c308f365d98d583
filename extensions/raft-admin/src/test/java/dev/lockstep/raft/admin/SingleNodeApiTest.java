package dev.lockstep.raft.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.admin.v1.AdminApi;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Sends requests to a real host. */
@Timeout(60)
class SingleNodeApiTest {
    @AutoClose private final HeldPorts ports = new HeldPorts();
    private final AdminServer admin = AdminServer.builder().token("a-long-enough-token").build();
    private RaftHost host;
    @TempDir Path directory;

    private void start(String otherPeers) throws IOException {
        String peer = ports.next("n1");
        ports.letHostsListen();
        host =
                RaftHost.builder()
                        .cluster("test")
                        .node("n1")
                        .peers(peer + otherPeers)
                        .storage(FileStorage.in(directory).withSegmentBytes(1 << 20))
                        .transport(NettyTransport.plaintext())
                        .extension(admin)
                        .start();
    }

    @AfterEach
    void stop() throws IOException {
        host.close();
    }

    @Test
    void everyPostNeedsCredentials() throws IOException {
        start("");
        for (String path : AdminApi.POST_PATHS) {
            HttpURLConnection http = connect(path);
            http.setRequestMethod("POST");
            http.setRequestProperty("Content-Type", "application/json");
            assertThat(http.getResponseCode()).as(path).isEqualTo(401);
            http = connect(path);
            assertThat(http.getResponseCode()).as(path).isEqualTo(405);
        }
    }

    @Test
    void closedGroupIsReported() throws IOException {
        start("");
        RaftGroup group = host.open("g", List.of(NodeId.of("n1")), new Stateless());
        assertThat(group.awaitReady()).succeedsWithin(Duration.ofSeconds(30));
        group.close();
        await().atMost(Duration.ofSeconds(30)).until(() -> host.group("g") == null);
        assertThat(get("/v1/groups")).contains("\"total\":0");
        assertThat(get("/v1/groups?state=stored")).contains("\"group\":\"g\"", "CLOSED");
        assertThat(get("/v1/cluster")).contains("\"closedGroups\":1");
    }

    @Test
    void configuredPeerThatNeverRespondedIsReported() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            start(",n2=127.0.0.1:" + silent.getLocalPort());
            assertThat(get("/v1/cluster")).contains("\"unaskedNodes\":[\"n2\"]");
        }
    }

    private String get(String path) throws IOException {
        try (InputStream in = connect(path).getInputStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private HttpURLConnection connect(String path) throws IOException {
        return (HttpURLConnection) URI.create(admin.url() + path).toURL().openConnection();
    }

    private static final class Stateless implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
