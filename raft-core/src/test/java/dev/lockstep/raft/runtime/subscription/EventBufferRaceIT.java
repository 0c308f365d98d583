package dev.lockstep.raft.runtime.subscription;

import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.model.SubscriberTooSlow;
import dev.lockstep.raft.runtime.Race;
import dev.lockstep.raft.spi.MemoryBudget;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class EventBufferRaceIT {
    @Test
    void readerGetsAnEventOrLearnsOfItsEviction() {
        Race.explore(EvictAndRead.class);
    }

    public static class EvictAndRead extends Race {
        private final EventBuffer buffer =
                new EventBuffer(GroupId.of("g"), new EventMemory(new MemoryBudget(1 << 20)));
        private boolean missedSilently;

        public EvictAndRead() {
            buffer.add(new EventBatch(1, List.of(new PublishedEvent("t", Payload.EMPTY))), false);
        }

        @Override
        protected void first() {
            buffer.shrinkTo(0);
        }

        @Override
        protected void second() {
            try {
                missedSilently = buffer.read("t", 0, 1).batches().isEmpty();
            } catch (SubscriberTooSlow expected) {
                // The reader has learned of the gap.
            }
        }

        @Override
        protected void check() {
            assertFalse(missedSilently, "the page skips an event");
        }
    }
}
