package com.example.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.tools.Main;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three hosts on the example's store and transport. */
@Tag("slow")
class PluginsTest {
    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final Codecs<Long, String, Long> CODECS =
            JsonCodecs.of(Long.class, String.class, Long.class);
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults().with().keptLogBytes(0).proposalTimeout(PATIENCE).build();

    @TempDir Path root;
    private final HeldPorts ports = new HeldPorts();
    private final List<String> peers = new ArrayList<>();
    private final Map<String, RaftHost> hosts = new TreeMap<>();
    private String cluster = "shop";

    static final class Sum extends JsonStateMachine<Sum.State, Long, String, Long> {
        record State(long total) {}

        Sum() {
            super(CODECS, State.class, new State(0));
        }

        @Override
        protected Long apply(Long amount, Command entry, EventSink events) {
            setState(new State(state().total() + amount));
            return state().total();
        }

        @Override
        protected Long read(String query) {
            return state().total();
        }
    }

    @BeforeEach
    void reservePorts() throws IOException {
        for (String node : NODES) {
            peers.add(ports.next(node));
        }
        ports.letHostsListen();
    }

    @AfterEach
    void close() throws IOException {
        try (ports) {
            stopAll();
        }
    }

    private void stopAll() throws IOException {
        for (RaftHost host : hosts.values()) {
            host.close();
        }
    }

    private void start(String node, String disk) throws IOException {
        start(node, SqliteStore.in(root.resolve(disk)), new SocketTransport());
    }

    private void start(String node, Storage storage, Transport transport) throws IOException {
        RaftHost host =
                RaftHost.builder()
                        .cluster(cluster)
                        .node(node)
                        .peers(peers.toArray(String[]::new))
                        .options(OPTIONS)
                        .storage(storage)
                        .transport(transport)
                        .start();
        hosts.put(node, host);
        host.open("sum", new Sum());
    }

    private void startAll(String thirdDisk) throws IOException {
        start("n1", "n1");
        start("n2", "n2");
        start("n3", thirdDisk);
        NODES.forEach(node -> on(node).awaitReady().join());
    }

    private RaftGroup on(String node) {
        return hosts.get(node).group("sum");
    }

    private void add(String node, long amount) {
        on(node).typed(CODECS).propose(amount).join();
    }

    private long read(String node) {
        return on(node).typed(CODECS).read("").join();
    }

    @Test
    void hostsPassASnapshotAReplacementAndARestart() throws IOException {
        startAll("n3");
        NODES.forEach(node -> add(node, 1));
        hosts.get("n3").close();
        for (String node : List.of("n1", "n2")) {
            assertThat(read(node)).isEqualTo(3);
            on(node).snapshot().join();
        }
        add("n1", 10);

        start("n3", "empty");
        on("n1").changeMembers(MembershipChange.builder().replace("n3").build()).join();
        on("n2").awaitVoter(NodeId.of("n3")).join();
        add("n3", 100);
        stopAll();
        startAll("empty");

        assertThat(NODES).map(this::read).containsOnly(113L);
        assertThat(root.resolve("empty/snapshots")).isDirectoryContaining("glob:**.snapshot");
        assertThat(hosts.get("n1").health().isReady()).isTrue();
    }

    /** Unlike a replacement, this replica has heard of no term. */
    @Test
    void newHostIsAdded() throws IOException {
        startAll("n3");
        add("n1", 5);
        on("n1").changeMembers(MembershipChange.builder().remove("n3").build()).join();
        stopAll();
        start("n1", "n1");
        start("n2", "n2");
        start("n3", "empty");

        on("n1").changeMembers(MembershipChange.builder().addVoter("n3").build()).join();
        on("n1").awaitVoter(NodeId.of("n3")).join();

        assertThat(read("n3")).isEqualTo(5);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void peerThatVanishesWithoutClosingItsConnectionsIsDialedAgain(boolean returns)
            throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket peer = new ServerSocket(0, 1, loopback)) {
            peer.setSoTimeout(FramedSocket.TIMEOUT_MILLIS * (returns ? 1 : 3));
            peers.set(1, "n2=127.0.0.1:" + peer.getLocalPort());
            start("n1", "n1");
            int port = PeerAddress.parse(peers.get(0)).port();
            try (Socket dialed = peer.accept();
                    Socket accepted = new Socket(loopback, port)) {
                greetAsN2(dialed);
                greetAsN2(accepted);
                try (Socket next = returns ? new Socket(loopback, port) : null) {
                    if (returns) {
                        greetAsN2(next);
                    }

                    try (Socket again = peer.accept()) {
                        assertThat(new FramedSocket(again).read()).asString(UTF_8).contains("n1");
                    }
                }
            }
        }
    }

    private static void greetAsN2(Socket socket) throws IOException {
        FramedSocket connection = new FramedSocket(socket);
        connection.write(new String(connection.read(), UTF_8).replace("n1", "n2").getBytes(UTF_8));
        assertThat(connection.read()).as("the verdict").isEmpty();
        connection.write(new byte[0]);
    }

    @Test
    void backupIsRestoredThroughFileStorage() throws IOException {
        startAll("n3");
        add("n1", 7);
        Path file = root.resolve("sum.backup");
        try (Backup backup = on("n1").backup().join()) {
            backup.saveTo(file, false);
        }
        stopAll();
        cluster = "restored";
        Path files = root.resolve("files");
        String[] restore = {
            "restore",
            "" + file,
            "--into=" + files,
            "--cluster=restored",
            "--node=n1",
            "--voters=n1",
            "--yes"
        };
        assertThat(Main.commandLine().setOut(new PrintWriter(new StringWriter())).execute(restore))
                .isZero();

        start("n1", FileStorage.in(files).withSegmentBytes(1 << 20), new SocketTransport());
        start("n2", "new");
        on("n1").changeMembers(MembershipChange.builder().addVoter("n2").build()).join();
        on("n1").awaitVoter(NodeId.of("n2")).join();
        on("n1").changeMembers(MembershipChange.builder().remove("n1").build()).join();
        hosts.get("n1").close();

        assertThat(read("n2")).isEqualTo(7);
    }

    @Test
    void hostOnAnOldCopyIsRefused() throws IOException {
        startAll("n3");
        hosts.get("n3").close();
        try (Stream<Path> files = Files.walk(root.resolve("n3"))) {
            for (Path file : files.toList()) {
                Files.copy(file, root.resolve("old").resolve(root.resolve("n3").relativize(file)));
            }
        }
        start("n3", "n3");
        add("n3", 1);
        stopAll();
        start("n1", "n1");
        start("n2", "n2");

        start("n3", "old");

        Fault fault =
                await().atMost(PATIENCE).until(() -> on("n3").status().fault(), Objects::nonNull);
        assertThat(fault.code()).isEqualTo(Fault.Code.LOG_REVERTED);
        assertThat(fault.message()).contains("connected with boot 2");
    }
}
