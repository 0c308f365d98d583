package dev.lockstep.raft.spi;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.lockstep.raft.runtime.Race;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class MemoryBudgetRaceIT {
    @Test
    void releaseWakesAWaitingCharge() {
        Race.explore(ReleaseAndWait.class);
    }

    public static class ReleaseAndWait extends Race {
        private final MemoryBudget budget = new MemoryBudget(1 << 20);
        private final MemoryBudget.Account holder = budget.account(MemoryUse.APPLY);
        private final MemoryBudget.Account waiter = budget.account(MemoryUse.APPLY);
        private final AtomicInteger grants = new AtomicInteger();

        public ReleaseAndWait() {
            holder.charge(1 << 20);
        }

        @Override
        protected void first() {
            holder.release(1 << 20);
        }

        @Override
        protected void second() {
            waiter.chargeWhenFree(100_000, grants::incrementAndGet);
        }

        @Override
        protected void check() {
            assertEquals(1, grants.get());
            assertEquals(100_000, budget.usedBytes());
        }
    }
}
