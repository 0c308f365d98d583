package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replacing a dead voter uses a promote step, which by itself would skip a long comparison. */
class ReplaceCommandTest {
    private static final String TOKEN = "a-long-enough-test-token";
    private static final List<String> NODES = List.of("n1", "n2", "n3", "n4");
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofSeconds(3))
                    .proposalTimeout(Duration.ofSeconds(6))
                    .build();

    private record Hashing(CompletableFuture<Long> hash) implements StateMachine, StateHasher {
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

        @Override
        public StateHasher stateHasher() {
            return this;
        }

        @Override
        public long scheme() {
            return 1;
        }

        @Override
        public LongSupplier capture() {
            return hash::join;
        }
    }

    @Test
    @Tag("slow")
    void successorVotesOnlyAfterItsComparison(@TempDir Path directory) throws IOException {
        CompletableFuture<Long> lateHash = new CompletableFuture<>();
        List<NodeId> voters = NODES.stream().limit(3).map(NodeId::of).toList();
        try (var cluster = new CounterCluster("test", OPTIONS, NODES)) {
            for (String node : NODES) {
                var hash = node.equals("n4") ? lateHash : CompletableFuture.completedFuture(1L);
                cluster.start(
                                node,
                                directory.resolve(node),
                                AdminServer.builder().token(TOKEN).build())
                        .open("g", voters, new Hashing(hash));
            }
            RaftGroup group = cluster.host("n1").group("g");
            group.awaitReady().join();
            group.propose(Payload.EMPTY).join();
            cluster.host("n3").close();
            var environment =
                    Map.of(
                            "LOCKSTEPCTL_TOKEN",
                            TOKEN,
                            "LOCKSTEPCTL_ENDPOINTS",
                            cluster.endpoint("n1"));

            try {
                assertThat(Run.of(environment, "members replace n3 n4 --timeout 7s").exit())
                        .isEqualTo(Exit.UNKNOWN.code);
                assertThat(group.members().membership().voters())
                        .noneMatch(voter -> voter.node().value().equals("n4"));
            } finally {
                lateHash.complete(1L);
            }

            Run.of(environment, "members replace n3 n4 --timeout 60s").prints("Voters: n1, n2, n4");
        }
    }
}
