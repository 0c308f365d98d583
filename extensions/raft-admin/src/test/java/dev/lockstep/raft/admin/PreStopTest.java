package dev.lockstep.raft.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.lockstep.raft.admin.cluster.PreStop;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Calls the route as a kubelet does: without the token that every endpoint here has. */
@Tag("slow")
class PreStopTest {
    private static final ConditionFactory SOON = await().atMost(Duration.ofSeconds(30));
    private static final String WAIT = "/pre-stop?timeoutSeconds=600";
    private static final String WITNESS = "w";

    @TempDir Path directory;
    @AutoClose private final LoggedLines log = new LoggedLines(PreStop.class, Level.INFO);
    private final Map<String, RaftHost> hosts = new TreeMap<>();
    private final Map<String, RaftGroup> groups = new TreeMap<>();
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final Set<String> failing = ConcurrentHashMap.newKeySet();
    private String peers;

    @AfterEach
    void stopAll() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        for (RaftHost host : hosts.values()) {
            host.close();
        }
    }

    @Test
    void nodeServesWhileItWaitsForAMissingVoter() throws Exception {
        startCluster("a", "b", "c");
        stop("a");
        awaitWrite("c");
        Socket hook = send("c", WAIT);
        awaitLog("c: waits before it stops", "not counted: a");

        assertThat(get("c", "/pre-stop?timeoutSeconds=3")).contains(" 503 ", "not counted: a");
        assertThat(log.warnings()).singleElement().asString().contains("after 3 s");
        awaitWrite("c");
        assertThat(get("c", "/ready")).contains(" 200 ");
        assertThat(hosts.get("c").isDraining()).isFalse();
        assertThat(hasResponse(hook)).isFalse();

        start("a");
        assertThat(read(hook)).contains(" 200 ", "keeps a healthy quorum");
    }

    @Test
    void waitsAreBoundedAndOutlastAFloodOfConnections() throws Exception {
        startCluster("a", "b", "c");
        stop("a");
        List<Socket> hooks = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            hooks.add(send("c", WAIT));
        }
        awaitLog("c: waits before it stops", "");
        assertThat(get("c", WAIT)).contains(" 503 ", "OVERLOADED");
        for (int i = 0; i < 300; i++) {
            connect("c");
        }
        assertThat(get("c", "/live")).contains(" 200 ");
        assertThat(get("c", "/v1/peer/report")).contains("stopPhase");

        Socket kept = hooks.remove(0);
        for (Socket hook : hooks) {
            hook.close();
        }
        SOON.until(() -> get("c", "/pre-stop?timeoutSeconds=0").contains(" 400 "));
        stop("c");
        assertThat(read(kept)).contains(" 200 ", "the host is closing");
    }

    @Test
    void abandonedWaitDelaysNoOtherNode() throws Exception {
        startCluster("a", "b", "c");
        stop("c");
        Socket hook = send("a", WAIT);
        awaitLog("a: waits before it stops", "");
        hook.close();
        SOON.until(() -> !get("a", "/v1/peer/report").contains("stopPhase"));

        start("c");
        assertThat(get("b", WAIT)).contains(" 200 ", "keeps a healthy quorum");
    }

    @Test
    void singleNodeDoesNotWait() throws Exception {
        startCluster("a");
        for (String timeout : List.of("0", "-1", "1s", "", "86401", "99999999999")) {
            assertThat(get("a", "/pre-stop?timeoutSeconds=" + timeout))
                    .contains(" 400 ", "from 1 to 86400");
        }
        assertThat(get("a", "/pre-stop")).contains(" 200 ", "waiting cannot help");
        assertThat(log.messages()).noneMatch(line -> line.contains("waits before"));
    }

    @Test
    void haltedNodeDoesNotWait() throws Exception {
        startCluster("a", "b", "c");
        failing.add("c");
        awaitWrite("a");
        SOON.until(() -> groups.get("c").status().fault() != null);
        stop("a");
        assertThat(get("c", WAIT)).contains(" 200 ", "waiting cannot help");
        assertThat(log.messages()).noneMatch(line -> line.contains("waits before"));
    }

    @Test
    void nodeThatHasLostItsVolumeDoesNotWait(@TempDir Path empty) throws Exception {
        startCluster("a", "b", WITNESS);
        stop("b");
        awaitWrite("a");
        directory = empty;
        start("b");
        SOON.until(() -> groups.get("b").status().fault() != null);

        assertThat(get("b", "/pre-stop?timeoutSeconds=20"))
                .contains(" 200 ", "waiting cannot help");
    }

    @Test
    void waitEndsWhenTheQuorumIsGoneAnyway() throws Exception {
        startCluster("a", "b", "c");
        stop("a");
        Socket hook = send("c", WAIT);
        awaitLog("c: waits before it stops", "");
        stop("b");
        assertThat(read(hook)).contains(" 200 ", "waiting cannot help");
    }

    @Test
    void twoTerminatingNodesTakeTurns() throws Exception {
        startCluster("a", "b", "c");
        takeTurns("b", "c");
    }

    @Test
    void fullNodeAndWitnessTakeTurns() throws Exception {
        startCluster("a", "b", WITNESS);
        takeTurns("b", WITNESS);
    }

    @Test
    void nodeThatCommitsWithTheWitnessNamesTheMissingNode() throws Exception {
        startCluster("a", "b", WITNESS);
        stop("a");
        awaitWrite("b");
        Socket hook = send("b", WAIT);
        awaitLog("b: waits before it stops", "waiting for a");

        start("a");
        assertThat(read(hook)).contains(" 200 ", "keeps a healthy quorum");
    }

    @Test
    void uninstallationDoesNotHang() throws Exception {
        startCluster("a", "b", "c");
        Socket first = send("a", WAIT);
        assertThat(read(first)).contains(" 200 ");
        stop("a");
        for (Socket hook : List.of(send("b", WAIT), send("c", WAIT))) {
            assertThat(read(hook)).contains(" 200 ", "all voters are terminating");
        }
    }

    @Test
    void outageIsNoUninstallation() throws Exception {
        startCluster("a", "b", "c");
        stop("a");
        awaitWrite("b");
        Socket other = send("b", WAIT);

        assertThat(get("c", "/pre-stop?timeoutSeconds=4")).contains(" 503 ", "waiting for a");
        assertThat(hasResponse(other)).isFalse();
    }

    private void takeTurns(String one, String other) throws Exception {
        Map<String, Socket> hooks = Map.of(one, send(one, WAIT), other, send(other, WAIT));
        SOON.until(() -> hasResponse(hooks.get(one)) || hasResponse(hooks.get(other)));
        String first = hasResponse(hooks.get(one)) ? one : other;
        String second = first.equals(one) ? other : one;
        assertThat(read(hooks.get(first))).contains(" 200 ", "keeps a healthy quorum");

        // The first node still runs, and looks healthy.
        assertThat(get(second, "/pre-stop?timeoutSeconds=3")).contains(" 503 ");
        awaitLog(second + ": waits before it stops", "while " + first + " stops first");
        stop(first);
        awaitWrite("a");
        assertThat(hasResponse(hooks.get(second))).isFalse();

        start(first);
        assertThat(read(hooks.get(second))).contains(" 200 ", "keeps a healthy quorum");
    }

    private void startCluster(String... names) throws IOException {
        StringJoiner list = new StringJoiner(",");
        List<ServerSocket> ports = new ArrayList<>();
        for (String name : names) {
            ServerSocket port = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
            ports.add(port);
            list.add(name + "=127.0.0.1:" + port.getLocalPort());
        }
        for (ServerSocket port : ports) {
            port.close();
        }
        peers = list.toString();
        for (String name : names) {
            start(name);
        }
        SOON.until(() -> hosts.values().stream().allMatch(host -> host.health().isReady()));
        if (names.length > 1) {
            SOON.until(() -> !get("a", "/v1/cluster").contains("\"safeToStop\":false"));
        }
    }

    private void start(String name) throws IOException {
        RaftHost.Builder builder =
                RaftHost.builder()
                        .cluster("test")
                        .node(name)
                        .peers(peers)
                        .extension(AdminServer.builder().token("secret").metrics(() -> "").build())
                        .storage(FileStorage.in(directory.resolve(name)).withSegmentBytes(4 << 20))
                        .transport(NettyTransport.plaintext());
        if (peers.contains(WITNESS + "=")) {
            builder.witnesses(WITNESS);
        }
        RaftHost host = builder.start();
        hosts.put(name, host);
        if (!name.equals(WITNESS)) {
            groups.put(name, host.open("g", new Echo(name)));
        }
    }

    private void stop(String name) throws IOException {
        hosts.remove(name).close();
    }

    private void awaitWrite(String node) {
        SOON.ignoreExceptions()
                .untilAsserted(
                        () -> groups.get(node).propose(Payload.of(1)).get(5, TimeUnit.SECONDS));
    }

    private void awaitLog(String start, String part) {
        SOON.untilAsserted(
                () ->
                        assertThat(log.messages())
                                .anyMatch(line -> line.startsWith(start) && line.contains(part)));
    }

    private Socket connect(String node) throws IOException {
        int port = hosts.get(node).extension(AdminServer.class).port();
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(30_000);
        sockets.add(socket);
        return socket;
    }

    private Socket send(String node, String target) throws IOException {
        Socket socket = connect(node);
        String request = "GET " + target + " HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n";
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    private String get(String node, String target) throws IOException {
        return read(send(node, target));
    }

    private static String read(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private static boolean hasResponse(Socket socket) throws IOException {
        return socket.getInputStream().available() > 0;
    }

    private final class Echo implements StateMachine {
        private final String node;

        Echo(String node) {
            this.node = node;
        }

        @Override
        public Payload apply(Command command) {
            if (failing.contains(node)) {
                throw new IllegalStateException("planned failure");
            }
            return command.payload();
        }

        @Override
        public Payload query(Payload query) {
            return query;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
