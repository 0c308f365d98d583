package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.core.event.Lease;
import dev.lockstep.raft.spi.Clock;

/**
 * Rechecks a lease after the query has run or captured its state, and before its result is
 * delivered, because the process may have paused since the first check.
 *
 * @param otherwise retries the read through a quorum; called on the apply thread
 */
public record LeaseCheck(Lease lease, Clock clock, Runnable otherwise) {
    public boolean passes() {
        return lease.holds(clock.nanoTime(), clock.wallMillis());
    }
}
