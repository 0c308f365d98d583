package dev.lockstep.raft.runtime.request;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.lockstep.raft.runtime.Race;
import dev.lockstep.raft.runtime.log.GroupAccount;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PendingBytesRaceIT {
    @Test
    void chargeMatchesThePendingRequests() {
        Race.explore(FinishAndStart.class);
    }

    public static class FinishAndStart extends Race {
        private final MemoryBudget budget = new MemoryBudget(1 << 20);
        private final PendingBytes pending =
                new PendingBytes(new LongAdder(), new GroupAccount(budget, MemoryUse.REQUESTS));

        public FinishAndStart() {
            pending.add(5000);
        }

        @Override
        protected void first() {
            pending.add(-5000);
        }

        @Override
        protected void second() {
            pending.add(9000);
        }

        @Override
        protected void check() {
            assertEquals(9000, pending.get());
            assertEquals(2 * GroupAccount.UNIT_BYTES, budget.usedBytes());
        }
    }
}
