package dev.lockstep.raft.runtime.proposal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.request.PendingBytes;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;

class ProposalReleaseTest {
    @Test
    void rangeIsReleasedOnceAndLeavesTheOthers() {
        LongAdder host = new LongAdder();
        PendingBytes pending = new PendingBytes(host);
        Proposal[] batch = new Proposal[5];
        for (int i = 1; i < batch.length; i++) {
            batch[i] = new Proposal(i, Payload.wrap(new byte[i]), null, Long.MAX_VALUE);
            pending.add(batch[i].weightBytes());
            batch[i].countIn(pending);
        }
        batch[1].releaseBytes();
        Proposal.releaseBytes(batch, 0, 4);
        batch[2].releaseBytes();
        assertThat(pending.get()).isEqualTo(batch[4].weightBytes()).isEqualTo(host.sum());
        Proposal.releaseBytes(batch, 3, 20);
        assertThat(pending.get()).isZero().isEqualTo(host.sum());
    }
}
