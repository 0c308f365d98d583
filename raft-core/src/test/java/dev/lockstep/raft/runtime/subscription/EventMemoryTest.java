package dev.lockstep.raft.runtime.subscription;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.model.SubscriberTooSlow;
import dev.lockstep.raft.spi.MemoryBudget;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class EventMemoryTest {
    private final MemoryBudget budget = new MemoryBudget(32 << 20);
    private final EventMemory memory = new EventMemory(budget);
    private final List<EventBuffer> buffers = new ArrayList<>();

    private EventBuffer publish(int batches, int bytes) {
        EventBuffer buffer = new EventBuffer(GroupId.of("g" + buffers.size()), memory);
        buffers.add(buffer);
        Payload data = Payload.wrap(new byte[bytes]);
        for (int index = 1; index <= batches; index++) {
            buffer.add(new EventBatch(index, List.of(new PublishedEvent("topic", data))), false);
        }
        return buffer;
    }

    @Test
    void idleGroupsYieldToNewOnesAndASmallBufferIsKept() {
        EventBuffer small = publish(10, 100);
        EventBuffer first = publish(100, 64 << 10);
        EventBuffer last = first;
        for (int group = 0; group < 40; group++) {
            last = publish(100, 64 << 10);
            assertThat(budget.usedBytes()).isLessThan(9 << 20);
        }
        assertThat(small.read("", 0, 10).batches()).hasSize(10);
        assertThat(last.read("", 98, 100).batches()).hasSize(2);
        assertThatThrownBy(() -> first.read("", 50, 100)).isInstanceOf(SubscriberTooSlow.class);
        buffers.forEach(EventBuffer::close);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void subscribersThatNeverReturnUseALimitedPartOfTheBudget() {
        EventBuffer quiet = publish(0, 0);
        quiet.expect("quiet", 0);
        for (int group = 0; group < 20; group++) {
            EventBuffer buffer = publish(0, 0);
            for (int job = 0; job < 2000; job++) {
                buffer.expect("job/" + job, 0);
            }
        }
        assertThat(budget.usedBytes()).isBetween(1L << 20, 2L << 20);
        assertThat(quiet.evictedTopics().prefixBytes()).isPositive();
        buffers.forEach(EventBuffer::close);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void batchLargerThanTheBudgetIsReadableAndDisplacesNoOtherGroup() {
        EventBuffer small = publish(10, 100);
        assertThat(publish(1, 33 << 20).read("", 0, 1).batches()).hasSize(1);
        assertThat(small.read("", 0, 10).batches()).hasSize(10);
        publish(1, 100);
        assertThat(budget.usedBytes()).isLessThan(1 << 20);
    }
}
