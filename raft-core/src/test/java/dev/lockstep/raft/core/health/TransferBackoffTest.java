package dev.lockstep.raft.core.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import org.junit.jupiter.api.Test;

class TransferBackoffTest {
    @Test
    void waitStopsGrowingAtTheLongest() {
        RecoveredReplica self = RecoveredReplica.empty(ReplicaId.of(NodeId.of("n1"), 1, 1));
        TransferBackoff backoff =
                new TransferBackoff(new Environment(self, RaftOptions.defaults(), 1, 0));
        NodeId unstable = NodeId.of("n2");
        for (int setbacks = 0; setbacks < 100; setbacks++) {
            long before = backoff.waitNanos(unstable);
            backoff.onSetback(unstable);
            assertThat(backoff.waitNanos(unstable)).isBetween(before, backoff.longestNanos());
        }
        assertThat(backoff.waitNanos(unstable)).isEqualTo(backoff.longestNanos());
        assertThat(backoff.waitNanos(NodeId.of("n3"))).isEqualTo(backoff.firstNanos());
    }
}
