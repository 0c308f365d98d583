package dev.lockstep.raft.admin.v1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.admin.api.ApiError;
import dev.lockstep.raft.admin.api.ClusterInfo;
import dev.lockstep.raft.admin.api.ClusterNode;
import dev.lockstep.raft.admin.api.GroupDetail;
import dev.lockstep.raft.admin.api.GroupInfo;
import dev.lockstep.raft.admin.api.GroupPage;
import dev.lockstep.raft.admin.api.LeadershipResult;
import dev.lockstep.raft.admin.api.Members;
import dev.lockstep.raft.admin.api.PeerInfo;
import dev.lockstep.raft.admin.api.SnapshotResult;
import dev.lockstep.raft.admin.api.TransferResult;
import dev.lockstep.raft.admin.local.ActivityRecorder;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class AdminApiTest {
    /** Long enough that a stalled JVM does not change the leader. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(3);

    private static final ConditionFactory SOON = await().atMost(Duration.ofSeconds(30));

    @TempDir Path directory;
    private final Map<String, Node> nodes = new TreeMap<>();
    private final Set<String> quiescent = ConcurrentHashMap.newKeySet();

    private record Node(RaftHost host, AdminApi api) {
        String url() {
            return host.extension(AdminServer.class).url();
        }

        void close() throws IOException {

            api.close();
            host.close();
        }
    }

    @BeforeEach
    void start() throws IOException {
        String peers;
        try (ServerSocket a = listen();
                ServerSocket b = listen();
                ServerSocket c = listen()) {
            peers =
                    "a=127.0.0.1:%d,b=127.0.0.1:%d,c=127.0.0.1:%d"
                            .formatted(a.getLocalPort(), b.getLocalPort(), c.getLocalPort());
        }
        for (String name : List.of("a", "b", "c")) {
            ActivityRecorder recorder = new ActivityRecorder(Clock.SYSTEM);
            RaftHost host =
                    RaftHost.builder()
                            .cluster("test")
                            .node(name)
                            .peers(peers)
                            .listener(recorder)
                            .metrics(recorder)
                            .extension(AdminServer.builder().metrics(() -> "").build())
                            .options(
                                    RaftOptions.defaults()
                                            .with()
                                            .electionTimeout(ELECTION_TIMEOUT)
                                            .sleepAfter(ELECTION_TIMEOUT.multipliedBy(2))
                                            .build())
                            .storage(
                                    FileStorage.in(directory.resolve(name))
                                            .withSegmentBytes(4 << 20))
                            .transport(NettyTransport.plaintext())
                            .start();
            Node node = new Node(host, new AdminApi(host, recorder, null, false));
            nodes.put(name, node);
            host.open("g", new Echo())
                    .addListener(
                            new RaftListener() {
                                @Override
                                public void sleeps(GroupId group, boolean asleep) {
                                    if (asleep) {
                                        quiescent.add(name);
                                    } else {
                                        quiescent.remove(name);
                                    }
                                }
                            });
        }
    }

    @AfterEach
    void stop() throws IOException {
        for (Node node : nodes.values()) {
            node.close();
        }
    }

    @Test
    void inspectsAndChangesACluster() throws IOException {
        // Polling must not keep the group from becoming quiescent.
        SOON.untilAsserted(
                () -> {
                    assertThat(cluster().failuresTolerated()).as(cluster().reason()).isOne();
                    assertThat(quiescent).hasSize(3);
                    assertThat(cluster().nodes()).hasSize(3).allMatch(ClusterNode::safeToStop);
                });
        String leader = cluster().elections().get(0).leader();
        String follower = leader.equals("a") ? "b" : "a";
        assertThat(((GroupDetail) get(nodes.get(follower), "/v1/group").body()).peers())
                .hasSize(2)
                .allMatch(PeerInfo::caughtUp);
        assertThat(((ApiError) post(follower, "transfer", "{}")).endpoint())
                .isEqualTo(nodes.get(leader).url());
        assertThat(post(leader, "transfer", "{'target':'" + follower + "'}"))
                .isEqualTo(new TransferResult("g", follower));
        awaitReady();
        assertThat(post("a", "snapshot", "")).isInstanceOf(SnapshotResult.class);
        try (Backup backup = ((AdminApi.Download) post("a", "backup", "{}")).backup()) {
            assertThat(backup.info().group().name()).isEqualTo("g");
        }
        assertThat(post("a", "balance", "{}")).isInstanceOf(LeadershipResult.class);
        assertThat(post(follower, "drain", "{}"))
                .extracting("draining", "leading")
                .containsExactly(true, 0);
        SOON.untilAsserted(() -> assertThat(cluster().nodes()).allMatch(ClusterNode::safeToStop));
        assertThat(post(follower, "resume", "{}")).extracting("draining").isEqualTo(false);
        rejectsBadInput();

        nodes.get("b").host().open("only-b", List.of(NodeId.of("b")), new Echo());
        SOON.untilAsserted(
                () ->
                        assertThat(cluster().nodes())
                                .extracting(ClusterNode::safeToStop)
                                .containsExactly(true, false, true));
        assertThat(((ApiError) post("a", "snapshot", "{'group':'only-b'}")).endpoint())
                .isEqualTo(nodes.get("b").url());
        assertThat(((GroupPage) get(nodes.get("a"), "/v1/groups?node=b&offset=1").body()).groups())
                .extracting(GroupInfo::group)
                .containsExactly("only-b");

        nodes.remove("c").close();
        assertThat(cluster().nodes()).hasSize(3).noneMatch(ClusterNode::safeToStop);
        awaitReady(); // c may have been the leader
        assertThat(
                        ((Members)
                                        post(
                                                "a",
                                                "members",
                                                "{'steps':[{'action':'REMOVE','node':'c'}]}"))
                                .voters())
                .containsExactly("a", "b");
    }

    private void awaitReady() {
        for (Node node : nodes.values()) {
            assertThat(node.host().group("g").awaitReady()).succeedsWithin(Duration.ofSeconds(30));
        }
    }

    private void rejectsBadInput() {
        for (String body :
                List.of(
                        "{",
                        "null",
                        "[]",
                        "{}",
                        "{'steps':[null]}",
                        "{'steps':[]}",
                        "{'steps':3}",
                        "{'steps':[{'action':'REMOVE','node':'x'}],'expectedIndex':-1}",
                        "{'steps':[{'action':'X','node':'a'}]}")) {
            assertThat(post("a", "members", body))
                    .as(body)
                    .extracting("code", "outcome")
                    .containsExactly("BAD_REQUEST", "NOT_DONE");
        }
        assertThat(post("a", "balance", "{'node':'b'}"))
                .extracting("code")
                .isEqualTo("BAD_REQUEST");
        Map.of(
                        "groups?limit=0",
                        400,
                        "groups?state=x",
                        400,
                        "groups?node=z",
                        502,
                        "group?name=x",
                        404,
                        "node?for=test/b",
                        421)
                .forEach(
                        (path, status) ->
                                assertThat(get(nodes.get("a"), "/v1/" + path).status())
                                        .as(path)
                                        .isEqualTo(status));
        assertThat(
                        ApiException.of(new CompletionException(new OutcomeUnknown("lost")))
                                .error()
                                .outcome())
                .isEqualTo("UNKNOWN");
    }

    private ClusterInfo cluster() {
        return (ClusterInfo) get(nodes.get("a"), "/v1/cluster").body();
    }

    private Object post(String node, String route, String body) {
        return nodes.get(node).api().post("/v1/" + route, body.replace('\'', '"')).join().body();
    }

    private static AdminApi.Reply get(Node node, String target) {
        QueryStringDecoder uri = new QueryStringDecoder(target);
        return node.api()
                .get(
                        uri.path(),
                        name ->
                                uri.parameters().containsKey(name)
                                        ? uri.parameters().get(name).get(0)
                                        : null)
                .join();
    }

    private static ServerSocket listen() throws IOException {
        return new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    }

    private static final class Echo implements StateMachine {
        @Override
        public Payload apply(Command command) {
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
