package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A host's response to a bootstrap query for a group that is not open on it. */
@Timeout(60)
class BootstrapHostTest {
    private static final List<NodeId> N1 = List.of(NodeId.of("n1"));
    private static final List<NodeId> N2 = List.of(NodeId.of("n2"));

    @Test
    @Tag("slow")
    void unopenedGroupBlocksBootstrapOnlyIfItIsStored() throws Exception {
        try (ThreeHosts cluster = new ThreeHosts(RaftOptions.defaults())) {
            RaftGroup first = cluster.startAlone("n2").open("sum", N2, new SumMachine());
            get(first.propose(Payload.of(1)));
            cluster.stop("n2");
            for (String node : ThreeHosts.NODES) {
                RaftHost unusedHost = cluster.startHost(node);
            }

            RaftGroup next = cluster.host("n1").open("next", N1, new SumMachine());
            assertThat(get(next.propose(Payload.of(1))).asLong()).isEqualTo(1);
            RaftGroup second = cluster.host("n1").open("sum", N1, new SumMachine());
            await().until(() -> second.status().fault() != null);
            assertThat(second.status().fault().code()).isEqualTo(Fault.Code.FOUNDING_WAITS);
            assertThat(second.status().fault().message()).contains("until [n2] confirm");

            RaftGroup again = cluster.host("n2").open("sum", N2, new SumMachine());
            await().until(() -> second.members() != null);
            assertThat(second.members().membership()).isEqualTo(again.members().membership());
            await().until(() -> second.status().fault() == null);
        }
    }

    @Test
    void failedOpenDoesNotBlockBootstrap() throws Exception {
        try (ThreeHosts cluster = new ThreeHosts(RaftOptions.defaults())) {
            for (String node : ThreeHosts.NODES) {
                RaftHost unusedHost = cluster.startHost(node);
            }
            RaftGroup failed = cluster.host("n2").open("next", N1, new Unopenable());
            await().until(() -> failed.status().fault() != null);
            RaftGroup next = cluster.host("n1").open("next", N1, new SumMachine());
            assertThat(get(next.propose(Payload.of(1))).asLong()).isEqualTo(1);
        }
    }

    private static final class Unopenable extends SumMachine implements DurableStateMachine {
        @Override
        public List<Note> open() throws IOException {
            throw new IOException("no store");
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public void commit(List<Note> notes) {}

        @Override
        public void sync() {}

        @Override
        public void clear() {}
    }
}
