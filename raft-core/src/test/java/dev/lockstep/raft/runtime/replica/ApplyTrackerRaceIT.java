package dev.lockstep.raft.runtime.replica;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.lockstep.raft.runtime.Race;
import dev.lockstep.raft.runtime.turn.CoreDriver;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.runtime.turn.RacingGroup;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ApplyTrackerRaceIT {
    @Test
    void batchThatBecomesAwaitedAsItFinishesWakesTheCoreLoop() {
        Race.explore(FinishAndAwait.class);
    }

    public static class FinishAndAwait extends Race {
        private final RacingGroup group = new RacingGroup();
        private final ApplyTracker tracker;

        public FinishAndAwait() {
            GroupContext context = group.context;
            var driver =
                    new CoreDriver(
                            AppendThrottleTest.follower(),
                            context,
                            null,
                            null,
                            null,
                            context.options());
            tracker = new ApplyTracker(driver, context, null, () -> null);
            tracker.startAfter(1); // as after a follower's batch that nothing awaits
            assertTrue(group.coreLoop.isIdle());
        }

        @Override
        protected void first() {
            tracker.applied(1);
        }

        @Override
        protected void second() {
            tracker.start(/* needsMemory= */ true, 0);
        }

        @Override
        protected void check() {
            assertFalse(group.coreLoop.isIdle(), "the core loop was not woken");
        }
    }
}
