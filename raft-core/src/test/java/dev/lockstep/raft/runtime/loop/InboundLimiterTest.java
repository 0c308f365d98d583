package dev.lockstep.raft.runtime.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class InboundLimiterTest {
    private static final Message FORWARD =
            new ForwardProposal(1, 1, Payload.wrap(new byte[1 << 20]));
    private static final Message HEARTBEAT = new Heartbeat(1, 0, 0);

    private final MemoryBudget budget = new MemoryBudget(32 << 20);
    private final InboundLimiter limiter = new InboundLimiter(budget);

    /** Returns how many copies a stalled loop queues. */
    private int fill(Message message, long bytes) {
        int kept = 0;
        while (limiter.tryAcquire(message, bytes)) {
            kept++;
        }
        return kept;
    }

    @Test
    void stalledLoopDropsResentMessagesFirstAndControlMessagesLast() {
        assertThat(fill(SnapshotChunk.NONE, 1 << 20)).isBetween(7, 9);
        assertThat(fill(FORWARD, InboundLimiter.bytesOf(FORWARD))).isBetween(8, 11);
        assertThat(fill(HEARTBEAT, InboundLimiter.bytesOf(HEARTBEAT))).isEqualTo(8192);
        assertThat(budget.usedBytes()).isLessThan(20 << 20);
    }

    @Test
    void loopsShareTheMinimumAndAStalledOneLeavesEachItsPart() {
        List<InboundLimiter> others = Stream.generate(limiter::forAnotherLoop).limit(31).toList();
        budget.account(MemoryUse.INCOMING).charge(32 << 20);

        assertThat(fill(HEARTBEAT, 128)).isEqualTo(8192);
        assertThat(limiter.tryAcquire(SnapshotChunk.NONE, 128 << 10)).isTrue();
        assertThat(limiter.isBacklogged()).as("one busy loop may use the whole minimum").isFalse();
        assertThat(fill(SnapshotChunk.NONE, 1 << 10)).isEqualTo(128);
        assertThat(limiter.isBacklogged()).isTrue();
        for (InboundLimiter other : others) {
            assertThat(other.isBacklogged()).isFalse();
            assertThat(IntStream.range(0, 1000).filter(i -> other.tryAcquire(HEARTBEAT, 128)))
                    .hasSize(8192 / 32);
        }
    }

    @Test
    void peersAreSlowedBeforeAnythingIsDropped() {
        while (!limiter.isBacklogged()) {
            assertThat(limiter.tryAcquire(SnapshotChunk.NONE, 1 << 20)).isTrue();
        }
        assertThat(fill(SnapshotChunk.NONE, 1 << 20)).isGreaterThan(2);
    }

    @Test
    void messageStaysChargedUntilItsTurnHasRun() {
        assertThat(limiter.tryAcquire(FORWARD, 1000)).isTrue();
        assertThat(limiter.tryAcquire(HEARTBEAT, 128)).isTrue();
        limiter.delivered(FORWARD, 1000);
        limiter.delivered(HEARTBEAT, 128);
        assertThat(budget.usedBytes()).isEqualTo(1128);
        limiter.releaseDelivered();
        assertThat(budget.usedBytes()).isZero();
    }
}
