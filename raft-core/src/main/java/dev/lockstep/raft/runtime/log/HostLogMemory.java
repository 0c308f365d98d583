package dev.lockstep.raft.runtime.log;

import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/** The limits on log entries in memory that all core loops of a host share. Thread-safe. */
public final class HostLogMemory {
    /** The cache keeps the budget divided by this, so that entries in flight are not reloaded. */
    private static final int MIN_CACHE_DIVISOR = 64;

    /** Followers always get the budget divided by this for their logs. */
    private static final int FOLLOWER_MINIMUM_DIVISOR = 16;

    final MemoryBudget budget;
    final List<EntryCacheLimiter> limiters = new CopyOnWriteArrayList<>();

    private final long cacheBytes;
    private final long inFlightBytes;

    /** The part of {@link MemoryUse#LOG} that replicas other than leaders hold. */
    private final AtomicLong followerBytes = new AtomicLong();

    /**
     * Creates the limits.
     *
     * @param cacheBytes the total above which entries are evicted, even if the budget has space
     * @param inFlightBytes the additional allowance for entries that cannot be evicted
     */
    public HostLogMemory(MemoryBudget budget, long cacheBytes, long inFlightBytes) {
        this.budget = budget;
        this.cacheBytes = cacheBytes;
        this.inFlightBytes = inFlightBytes;
    }

    boolean mustEvict() {
        long cached = budget.usedBytes(MemoryUse.CACHE);
        return cached > 0
                && (entryBytes() > cacheBytes
                        || (cached > budget.limitBytes() / MIN_CACHE_DIVISOR
                                && budget.freeBytes(MemoryUse.CACHE) < 0));
    }

    /** Returns whether the entries exceed both configured limits together. */
    public boolean isOverfull() {
        return entryBytes() > cacheBytes + inFlightBytes;
    }

    private long entryBytes() {
        return budget.usedBytes(MemoryUse.CACHE) + budget.usedBytes(MemoryUse.LOG);
    }

    public void addFollowerBytes(long bytes) {
        followerBytes.addAndGet(bytes);
    }

    /**
     * Returns whether followers may append whatever this host's leaders hold. Otherwise two hosts
     * that are full of their own uncommitted entries would wait for each other.
     */
    public boolean followersAreBelowMinimum() {
        return followerBytes.get() < budget.limitBytes() / FOLLOWER_MINIMUM_DIVISOR;
    }
}
