package dev.lockstep.raft.runtime.subscription;

import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps the event buffers of all groups of a host within one account. It evicts from the largest
 * buffers, also of idle groups, so a busy group cannot displace the few events of another.
 * Thread-safe.
 */
public final class EventMemory {
    /** The prefixes of subscribers that are between two calls may use this part of the budget. */
    private static final int PREFIX_DIVISOR = 16;

    final MemoryBudget.Account account;

    private final MemoryBudget budget;
    private final Set<EventBuffer> buffers = new LinkedHashSet<>();
    private final AtomicLong prefixBytes = new AtomicLong();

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

    void chargePrefixes(long bytes) {
        prefixBytes.addAndGet(bytes);
        if (bytes > 0) {
            account.charge(bytes);
        } else {
            account.release(-bytes);
        }
    }

    /** Takes prefixes from the groups that have the most. A subscriber may never call again. */
    void limitPrefixes() {
        if (prefixBytes.get() > budget.limitBytes() / PREFIX_DIVISOR) {
            forgetPrefixes();
        }
    }

    private synchronized void forgetPrefixes() {
        long largest = 0;
        for (EventBuffer buffer : buffers) {
            largest = Math.max(largest, buffer.evictedTopics().prefixBytes());
        }
        for (EventBuffer buffer : buffers) {
            buffer.evictedTopics().forgetDownTo(largest * 7 / 8);
        }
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
