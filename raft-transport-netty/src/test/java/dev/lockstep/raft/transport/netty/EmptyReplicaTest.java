package dev.lockstep.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.storage.FileStorage;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each host lists only itself, and has a registry of its own. */
@Tag("slow")
class EmptyReplicaTest {
    private static final NodeId N3 = NodeId.of("n3");

    @TempDir private Path folder;
    private final TestNet names = new TestNet();
    private final Map<String, RaftHost> hosts = new TreeMap<>();
    private final Map<String, Set<String>> registries = new ConcurrentHashMap<>();

    private boolean sharesMembership;

    @AfterEach
    void closeAll() throws IOException {
        for (RaftHost host : hosts.values()) {
            host.close();
        }
    }

    private PeerAddress resolve(String host, NodeId node) {
        return registries.get(host).contains(node.value())
                ? new PeerAddress(node, node + ".test", 1)
                : null;
    }

    private RaftHost start(String node, String... known) throws IOException {
        registries.put(node, Set.of(known));
        NettyTransport transport =
                new NettyTransport(TestNet.FAST, null, SslProvider.JDK, names::lookUp);
        RaftHost host =
                RaftHost.builder()
                        .cluster("test")
                        .node(node)
                        .peers(other -> resolve(node, other), node)
                        .storage(FileStorage.in(folder.resolve(node)))
                        .transport(transport)
                        .sharedMembership(sharesMembership)
                        .start();
        hosts.put(node, host);
        names.name(node, transport.boundAddress());
        return host;
    }

    @ParameterizedTest
    @CsvSource({"n1, n1", "n2, n1", "n2, n2"})
    void nodeIsDialledIfTheCallerOrTheLeaderResolvesIt(String caller, String resolving)
            throws IOException {
        List<NodeId> founders = List.of(NodeId.of("n1"), NodeId.of("n2"));
        RaftGroup leader = start("n1", "n1", "n2").open("g", founders, new Member.Counter());
        start("n2", "n1", "n2").open("g", founders, new Member.Counter());
        leader.ensureLeader(NodeId.of("n1")).join();
        leader.propose(Payload.of(1L)).join();
        RaftGroup added = start("n3", "n3").openWithoutBootstrap("g", new Member.Counter());
        assertThat(added.report().join().status().configuration()).isNull();

        RaftGroup calling = hosts.get(caller).group("g");
        var change = calling.changeMembers(MembershipChange.builder().addVoter("n3").build());
        calling.report().join(); // the registry may learn of the node after the first attempt
        registries.put(resolving, Set.of("n1", "n2", "n3"));
        change.join();
        calling.awaitVoter(N3).join();
        assertThat(added.propose(Payload.of(1L)).join().asLong()).isEqualTo(2);

        hosts.get("n3").close();
        added = start("n3", "n1", "n2", "n3").openWithoutBootstrap("g", new Member.Counter());
        assertThat(added.propose(Payload.of(1L)).join().asLong()).isEqualTo(3);
    }

    @Test
    void addedHostSharesItsMembersWithLaterGroups() throws IOException {
        sharesMembership = true;
        RaftGroup first = start("n1", "n1", "n3").open("g", new Member.Counter());
        RaftGroup added = start("n3", "n3").openWithoutBootstrap("g", new Member.Counter());
        first.changeMembers(MembershipChange.builder().addVoter("n3").build()).join();
        first.awaitVoter(N3).join();
        added.awaitVoter(N3).join();

        RaftGroup later = hosts.get("n3").open("later", new Member.Counter());
        hosts.get("n1").open("later", new Member.Counter());
        later.awaitReady().join();

        assertThat(later.members().membership().voters()).hasSize(2);
    }

    @Test
    void callsThatNeedAPeerNameTheOneThatDoesNot() throws IOException {
        RaftHost host = start("n3", "n3");

        assertThatThrownBy(() -> host.join("g", new Member.Counter()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("lists no other peer", "openWithoutBootstrap");
        assertThatThrownBy(() -> host.open("g", List.of(), new Member.Counter()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("openWithoutBootstrap");
    }
}
