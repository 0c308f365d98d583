package dev.lockstep.raft.runtime.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import org.junit.jupiter.api.Test;

class PendingTransfersTest {
    @Test
    void newLeaderDoesNotCompleteATransferThatAFollowerRefuses() {
        PendingTransfers transfers = new PendingTransfers();
        Waiter<NodeId> started = new Waiter<>(Runnable::run);
        Waiter<NodeId> refused = new Waiter<>(Runnable::run);
        transfers.add(started, true);
        long id = transfers.add(refused, false);
        transfers.succeeded(NodeId.of("n2"));
        transfers.aborted(id, "this replica does not lead");
        assertThat(started.future()).isCompletedWithValue(NodeId.of("n2"));
        assertThat(refused.future()).isCompletedExceptionally();
    }
}
