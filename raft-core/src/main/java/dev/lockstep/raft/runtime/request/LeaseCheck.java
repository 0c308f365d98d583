package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.core.event.Lease;
import dev.lockstep.raft.spi.Clock;
import java.util.function.Consumer;

/**
 * Rechecks a lease after a query has run or captured its state, and before its result is delivered,
 * because the process may have paused since the first check. The reads of one request share it.
 *
 * @param retry retries a read through a quorum; called on the apply thread
 */
public record LeaseCheck(Lease lease, Clock clock, Consumer<PendingRead<?>> retry) {
    /** Returns whether the lease still holds. If it does not, the read is retried. */
    public boolean confirmOrRetry(PendingRead<?> read) {
        boolean holds = lease.holds(clock.nanoTime(), clock.wallMillis());
        if (!holds) {
            retry.accept(read);
        }
        return holds;
    }
}
