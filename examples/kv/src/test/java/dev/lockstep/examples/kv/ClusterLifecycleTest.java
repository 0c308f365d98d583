package dev.lockstep.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.examples.kv.demo.RespClient;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.storage.FileStorage;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Administers a cluster through Redis commands, on nodes with real disks and sockets. */
@Tag("slow")
class ClusterLifecycleTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<NodeId> FOUNDERS =
            List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));

    @TempDir private Path directory;
    private final Map<String, KvNode> nodes = new TreeMap<>();
    private final List<PeerAddress> peers = new ArrayList<>();

    @BeforeEach
    void startThree() throws IOException {
        int number = 1;
        for (int port : TestPorts.reserve(4)) {
            peers.add(PeerAddress.parse("n" + number++ + "=127.0.0.1:" + port));
        }
        for (NodeId founder : FOUNDERS) {
            start(founder.value());
        }
        await().atMost(TIMEOUT).until(() -> call("n1", "SET", "k", "v").equals("+OK"));
    }

    /** Starts a node. The initial voters do not list the fourth node as a peer. */
    private void start(String node) throws IOException {
        boolean initialVoter = FOUNDERS.contains(NodeId.of(node));
        nodes.put(
                node,
                KvNode.start(
                        new KvNode.Config(
                                new ClusterId("lifecycle"),
                                NodeId.of(node),
                                initialVoter ? peers.subList(0, FOUNDERS.size()) : peers,
                                FOUNDERS,
                                FileStorage.in(directory.resolve(node)),
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                                KvNode.options(Duration.ofSeconds(3)))));
    }

    @AfterEach
    void stop() throws IOException {
        for (KvNode node : nodes.values()) {
            node.close();
        }
    }

    private String call(String node, String... words) throws IOException {
        try (RespClient client = RespClient.connect(nodes.get(node).redisPort(), TIMEOUT)) {
            return Transcript.show(client.call(words));
        }
    }

    private String leader() throws IOException {
        for (String node : nodes.keySet()) {
            if (call(node, "RAFT.STATUS").contains("\"role\" \"leader\"")) {
                return node;
            }
        }
        return "";
    }

    /** Retries on the next leader if the leader changes meanwhile. */
    private void atTheLeader(String expected, String... words) {
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> {
                            String leader = leader();
                            assertThat(leader).isNotEmpty();
                            assertThat(call(leader, words)).contains(expected);
                        });
    }

    @Test
    void clusterChangesMembersAndLeaderWhileServing() throws IOException {
        assertThat(call("n2", "GET", "k")).isEqualTo("\"v\"");
        long snapshot = Long.parseLong(call("n2", "RAFT.SNAPSHOT").substring(1));
        assertThat(snapshot).isPositive();
        String founded = call("n3", "RAFT.MEMBERS");
        assertThat(founded)
                .isEqualTo(
                        "[\"index\" :0 \"committed\" :1 \"members\""
                                + " [[\"n1\" \"voter\"] [\"n2\" \"voter\"] [\"n3\" \"voter\"]]]");

        start("n4");
        atTheLeader("-TRYAGAIN nothing was done: ", "RAFT.MEMBERS", "ADD", "n4", "AT", "999");
        atTheLeader("\"n4\" ", "RAFT.MEMBERS", "ADD", "n4");
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () ->
                                assertThat(call("n4", "RAFT.MEMBERS"))
                                        .contains("[\"n4\" \"voter\"]"));
        assertThat(call("n4", "GET", "k")).isEqualTo("\"v\"");

        atTheLeader("\"n4\"", "RAFT.TRANSFER", "n4");
        atTheLeader(
                "[\"n2\" \"voter\"] [\"n3\" \"voter\"] [\"n4\" \"voter\"]",
                "RAFT.MEMBERS",
                "REMOVE",
                "n1");
        assertThat(call("n4", "SET", "k", "w")).isEqualTo("+OK");
        assertThat(call("n3", "GET", "k")).isEqualTo("\"w\"");
        assertThat(call("n3", "INFO", "raft")).contains("raft_node:n3");
    }

    @Test
    void promotedLearnerCountsInTheQuorum() throws IOException {
        start("n4");
        atTheLeader("[\"n4\" \"learner\"]", "RAFT.MEMBERS", "LEARNER", "n4");
        atTheLeader("\"n4\"", "RAFT.MEMBERS", "PROMOTE", "n4");
        await().atMost(TIMEOUT)
                .until(() -> call("n4", "RAFT.MEMBERS").contains("[\"n4\" \"voter\"]"));
        atTheLeader("[\"n1\" \"learner\"]", "RAFT.MEMBERS", "DEMOTE", "n1");

        nodes.remove("n2").close(); // one of three voters, so a commit now needs n4
        await().atMost(TIMEOUT).until(() -> call("n3", "SET", "k", "w").equals("+OK"));
        assertThat(call("n4", "GET", "k")).isEqualTo("\"w\"");
    }

    /** An acknowledged write is on two of three disks, so at least one follower has it. */
    @Test
    void waitCountsReplicasThroughAnyNode() throws IOException {
        await().atMost(TIMEOUT).until(() -> !leader().isEmpty());
        String leader = leader();
        List<String> followers = nodes.keySet().stream().filter(n -> !n.equals(leader)).toList();
        for (String node : nodes.keySet()) {
            assertThat(writeAndWait(node, "2", "30000")).isEqualTo(":2");
        }
        nodes.remove(followers.get(0)).close();
        for (String node : nodes.keySet()) {
            assertThat(writeAndWait(node, "1", "30000")).isEqualTo(":1");
            assertThat(writeAndWait(node, "2", "3000")).isEqualTo(":1");
        }
    }

    private String writeAndWait(String node, String replicas, String millis) throws IOException {
        try (RespClient client = RespClient.connect(nodes.get(node).redisPort(), TIMEOUT)) {
            assertThat(Transcript.show(client.call("SET", "k", "of " + node))).isEqualTo("+OK");
            return Transcript.show(client.call("WAIT", replicas, millis));
        }
    }

    @Test
    void leaderReportsFollowerProgress() throws IOException {
        String whole =
                "\\[\"node\" \"n.\" \"match\" :[1-9]\\d* \"lag-entries\" :0 \"lag-bytes\" :0"
                        + " \"lag-millis\" :0 \"in-flight-bytes\" :0]";
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> {
                            String leader = leader();
                            assertThat(leader).isNotEmpty();
                            assertThat(call(leader, "RAFT.STATUS"))
                                    .containsPattern("\"peers\" \\[" + whole + " " + whole + "]");
                            String follower = leader.equals("n1") ? "n2" : "n1";
                            assertThat(call(follower, "RAFT.STATUS")).contains("\"peers\" []");
                        });

        String away = leader().equals("n1") ? "n2" : "n1";
        nodes.remove(away).close();
        await().atMost(TIMEOUT).until(() -> call("n3", "SET", "k", "w").equals("+OK"));
        String unknown =
                "\"node\" \""
                        + away
                        + "\" \"match\" :\\d+ \"lag-entries\" nil \"lag-bytes\" nil"
                        + " \"lag-millis\" nil";
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> {
                            String leader = leader();
                            assertThat(leader).isNotEmpty();
                            assertThat(call(leader, "RAFT.STATUS")).containsPattern(unknown);
                        });
    }

    @Test
    void anyNodeChangesMembersButOnlyTheLeaderTransfers() throws IOException {
        await().atMost(TIMEOUT).until(() -> !leader().isEmpty());
        String leader = leader();
        String follower = leader.equals("n1") ? "n2" : "n1";
        assertThat(call(follower, "RAFT.TRANSFER", follower))
                .startsWith("-TRYAGAIN nothing was done: ")
                .contains(leader);
        assertThat(call(follower, "RAFT.MEMBERS", "DEMOTE", follower))
                .contains("[\"" + follower + "\" \"learner\"]");
    }
}
