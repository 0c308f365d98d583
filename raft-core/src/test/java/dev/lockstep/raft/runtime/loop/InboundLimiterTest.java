package dev.lockstep.raft.runtime.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.Payload;
import org.junit.jupiter.api.Test;

class InboundLimiterTest {
    private final InboundLimiter inflow = new InboundLimiter();

    /** How many of a kind a loop that is stuck keeps. */
    private int fill(Message message) {
        long bytes = InboundLimiter.bytesOf(message);
        int kept = 0;
        while (inflow.tryAcquire(message, bytes)) {
            kept++;
        }
        return kept;
    }

    @Test
    void queueOfAStalledLoopIsBounded() {
        Message forward = new ForwardProposal(1, 1, Payload.wrap(new byte[1 << 20]));
        Message heartbeat = new Heartbeat(1, 0, 0);
        assertThat(fill(forward)).isBetween(63, 65);
        assertThat(inflow.tryAcquire(heartbeat, InboundLimiter.bytesOf(heartbeat)))
                .as("what is urgent is taken still")
                .isTrue();
        assertThat(fill(heartbeat)).isLessThan(1_000_000);
        assertThat(fill(forward)).isZero();
    }

    @Test
    void releaseFreesCapacity() {
        Message forward = new ForwardProposal(1, 1, Payload.wrap(new byte[1 << 20]));
        int kept = fill(forward);
        inflow.release(2 * InboundLimiter.bytesOf(forward));
        assertThat(kept).isPositive();
        assertThat(fill(forward)).isEqualTo(2);
    }
}
