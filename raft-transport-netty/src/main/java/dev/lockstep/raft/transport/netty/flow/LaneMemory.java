package dev.lockstep.raft.transport.netty.flow;

import dev.lockstep.raft.spi.Lane;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;

/**
 * Charges one lane of one peer's send queue to the host's memory budget. A nearly empty lane
 * accepts a message whatever the budget says, so slow peers cannot stop the traffic to a healthy
 * one.
 */
public final class LaneMemory {
    /**
     * * Over 10,000 votes or heartbeats. A peer that lags by more gains nothing from further ones.
     * Holds 10,000 heartbeats.
     */
    private static final int MIN_CONTROL_BYTES = 1 << 20;

    /** Two buffers: one that is being written, and one that is being filled. */
    private static final int MIN_BULK_BYTES = 64 << 10;

    private final MemoryBudget.Account account;
    private final int minBytes;

    public LaneMemory(MemoryBudget budget, Lane lane) {
        account = budget.account(MemoryUse.OUTGOING);
        minBytes = lane == Lane.CONTROL ? MIN_CONTROL_BYTES : MIN_BULK_BYTES;
    }

    /** Returns whether the lane must refuse messages. Until then it accepts one of any size. */
    public boolean isFull() {
        return account.bytes() > minBytes && !account.fits(1);
    }

    public void charge(long bytes) {
        account.charge(bytes);
    }

    public void release(long bytes) {
        account.release(bytes);
    }

    /** Releases everything. Later charges and releases are ignored. */
    public void close() {
        account.close();
    }
}
