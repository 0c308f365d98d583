package dev.lockstep.raft.runtime.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.loop.Callbacks;
import dev.lockstep.raft.runtime.proposal.Proposal;
import dev.lockstep.raft.runtime.request.ProposalCall;
import org.junit.jupiter.api.Test;

class ProposalBatchTest {
    private final Callbacks callbacks = new Callbacks(Runnable::run, null);
    private final ProposalBatch batch = new ProposalBatch();

    private Proposal proposal() {
        return new Proposal(0, Payload.EMPTY, new ProposalCall<>(callbacks, (at, _) -> at), 0);
    }

    @Test
    void takenBatchKeepsTheOrderAndAcceptsNoMore() {
        Proposal first = proposal();
        Proposal second = proposal();
        assertThat(batch.tryAdd(first)).isEqualTo(1);
        assertThat(batch.tryAdd(second)).isEqualTo(2);
        assertThat(batch.take()).containsExactly(first, second);
        assertThat(batch.tryAdd(proposal())).isZero();
    }

    @Test
    void batchIsOpenUntilEachCallHasFinished() {
        assertThat(batch.isFinished()).as("before its first call").isFalse();
        for (int size = 1; size <= 3; size++) {
            assertThat(batch.tryAdd(proposal())).isEqualTo(size);
        }
        Proposal[] taken = batch.take();
        taken[0].applied(1, Payload.EMPTY);
        taken[2].applied(3, Payload.EMPTY);
        assertThat(batch.isFinished()).isFalse();
        taken[1].call.future().cancel(false);
        assertThat(batch.isFinished()).isTrue();
    }
}
