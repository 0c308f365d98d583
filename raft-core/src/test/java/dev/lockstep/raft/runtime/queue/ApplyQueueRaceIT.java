package dev.lockstep.raft.runtime.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.ManualLoop;
import dev.lockstep.raft.runtime.Race;
import dev.lockstep.raft.runtime.SuppliedClock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ApplyQueueRaceIT {
    @Test
    void taskAddedDuringATurnRunsOnceAndInOrder() {
        Race.explore(TurnAndExecute.class);
    }

    public static class TurnAndExecute extends Race {
        private final ManualLoop loop = new ManualLoop();
        private final ApplyQueue queue =
                new ApplyQueue(
                        GroupId.of("g"),
                        new ApplyScheduler(loop),
                        null,
                        new SuppliedClock(() -> 0));
        private final List<Integer> ran = new ArrayList<>();

        public TurnAndExecute() {
            queue.execute(() -> ran.add(1));
        }

        @Override
        protected void first() {
            loop.runAll();
        }

        @Override
        protected void second() {
            queue.execute(() -> ran.add(2));
        }

        @Override
        protected void check() {
            loop.runAll();
            assertEquals(List.of(1, 2), ran);
        }
    }
}
