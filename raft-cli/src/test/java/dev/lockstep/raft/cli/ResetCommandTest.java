package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.ReadLevel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class ResetCommandTest {
    private static final String TOKEN = "0123456789abcdef0123456789abcdef";
    private static final List<String> NODES = List.of("n1", "n2", "n3");

    @TempDir Path directory;
    private CounterCluster cluster;

    @BeforeEach
    void start() throws IOException {
        cluster =
                new CounterCluster(
                        "test",
                        RaftOptions.defaults()
                                .with()
                                .heartbeatInterval(Duration.ofMillis(30))
                                // A pause of this length fails a transfer.
                                .electionTimeout(Duration.ofSeconds(3))
                                .build(),
                        NODES);
        for (String node : NODES) {
            RaftHost host =
                    cluster.start(
                            node,
                            directory.resolve(node),
                            AdminServer.builder().token(TOKEN).build());
            host.open("a", new CounterCluster.Counter());
            host.open("b", new CounterCluster.Counter());
        }
        NODES.forEach(
                node -> cluster.host(node).groups().forEach(group -> group.awaitReady().join()));
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    @Tag("slow")
    void replicaIsRebuiltOnlyWhileItsPeersHoldAQuorum() throws Exception {
        RaftGroup group = cluster.host("n1").group("a");
        RaftGroup other = cluster.host("n1").group("b");
        RaftSession session = group.openSession().get();
        session.propose(Payload.of(5L)).get();
        var members = group.members().membership();
        var otherMembers = other.members();
        run("reset n1").fails(2, "use --group");
        run("transfer n1 -g a").prints("n1 is the leader");

        run("reset n1 -g a").prints("n1 has caught up and is a voter again");
        assertThat(session.propose(Payload.of(2L)).get().asLong()).isEqualTo(7);
        assertThat(group.read(Payload.EMPTY, ReadLevel.LINEARIZABLE).get().asLong()).isEqualTo(7);
        assertThat(group.members().membership()).isNotEqualTo(members);
        assertThat(other.members()).isEqualTo(otherMembers);
        assertThat(group.stopped()).isNotDone();

        run("transfer n2 -g a").prints("n2 is the leader");
        cluster.host("n3").close();
        run("reset n1 -g a").fails(3, "was not reset", "quorum", "n3");
        assertThat(session.propose(Payload.of(1L)).get().asLong()).isEqualTo(8);
    }

    private Run run(String words) {
        return Run.of(
                Map.of("LOCKSTEPCTL_ENDPOINTS", cluster.endpoint("n1"), "LOCKSTEPCTL_TOKEN", TOKEN),
                words + " --timeout 20s");
    }
}
