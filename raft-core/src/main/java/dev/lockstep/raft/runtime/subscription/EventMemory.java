package dev.lockstep.raft.runtime.subscription;

import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Keeps the event buffers of all groups of a host within one account. It evicts from the largest
 * buffers, also of idle groups, so a busy group cannot displace the few events of another.
 * Thread-safe.
 */
public final class EventMemory {
    final MemoryBudget.Account account;

    private final MemoryBudget budget;
    private final Set<EventBuffer> buffers = new LinkedHashSet<>();

    public EventMemory(MemoryBudget budget) {
        this.budget = budget;
        this.account = budget.account(MemoryUse.EVENTS);
    }

    synchronized void register(EventBuffer buffer) {
        buffers.add(buffer);
    }

    synchronized void unregister(EventBuffer buffer) {
        buffers.remove(buffer);
    }

    /**
     * Evicts until the account fits, apart from the publisher's newest batch, which has this size.
     */
    void evictIfNeeded(EventBuffer publisher, long newestBytes) {
        if (!account.fits(0)) {
            evict(publisher, newestBytes);
        }
    }

    private synchronized void evict(EventBuffer publisher, long newestBytes) {
        while (account.bytes() - newestBytes > budget.freeBytes(MemoryUse.EVENTS) + newestBytes) {
            long largest = 0;
            for (EventBuffer buffer : buffers) {
                largest =
                        Math.max(
                                largest,
                                buffer.sizeBytes() - (buffer == publisher ? newestBytes : 0));
            }
            if (largest <= 0) {
                return;
            }
            long level = largest * 7 / 8; // a large step, because each one visits all buffers
            for (EventBuffer buffer : buffers) {
                buffer.shrinkTo(level + (buffer == publisher ? newestBytes : 0));
            }
        }
    }
}
