package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.applied.ResultMemory;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.QuotaUse;
import dev.lockstep.raft.spi.FairShare;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the session results of all groups of a host, in two steps. Thread-safe.
 *
 * <p>The groups share a quarter of the smallest member's budget by {@link FairShare#STORED}, as
 * replicated quotas that refuse commands. A group gets its quota only when it nears it.
 *
 * <p>A quota arrives too late for a burst, is exceeded by one result per group, and cannot be set
 * while a member is unknown or down. The host therefore also has a local limit, shared by the same
 * rule, beyond which it runs a command and returns its result, but does not retain the result for a
 * retry.
 *
 * <p>The leader sets a group's quota once the host has used half of the shared space, and the group
 * half of its share. The quota holds until the group's last session ends. If small results alone
 * fill it, each session may still run one command at a time. An idle session releases its results
 * with its next keep-alive.
 */
public final class SessionMemory {
    /** A collector may give an array of this size whole regions, which can double its cost. */
    private static final int HUGE_BYTES = 512 * 1024;

    /** Leaves space for a few sessions however many groups there are. */
    private static final long MIN_QUOTA_BYTES = 4096;

    /** A quota is rounded down to this many binary digits, so that it seldom changes. */
    private static final int QUOTA_BITS = 3;

    /** Keeps many groups from taking a snapshot every few commands. */
    private static final long MIN_NOTE_BYTES = 64 * 1024;

    /** All quotas together get this fraction of the budget, which leaves most of it to the log. */
    private static final int QUOTA_DIVISOR = 4;

    /** The local limit, in quarters of the budget. Far above the quotas, so that they act first. */
    private static final int RETAINED_QUARTERS = 3;

    /** The results stored between snapshots get this fraction, because a restart loads them all. */
    private static final int NOTE_DIVISOR = 8;

    private final LongSupplier budgetBytes;
    private final Function<@Nullable Configuration, MemberCapabilities> members;
    private final AtomicLong retainedBytes = new AtomicLong();
    private final AtomicLong usedBytes = new AtomicLong();
    private final AtomicInteger groupsWithSessions = new AtomicInteger();

    public SessionMemory(
            LongSupplier budgetBytes,
            Function<@Nullable Configuration, MemberCapabilities> members) {
        this.budgetBytes = budgetBytes;
        this.members = members;
    }

    /** Opens a replica's part. */
    public Share newShare() {
        return new Share();
    }

    /** Returns the estimated heap of all groups' sessions. */
    public long usedBytes() {
        return usedBytes.get();
    }

    /** Returns what the groups share, unless another member has a smaller budget. */
    public long limitBytes() {
        return budgetBytes.getAsLong() / QUOTA_DIVISOR;
    }

    private static long rounded(long quotaBytes) {
        long bytes = Math.max(MIN_QUOTA_BYTES, quotaBytes);
        return bytes & -(Long.highestOneBit(bytes) >> (QUOTA_BITS - 1));
    }

    private static long costOf(int size) {
        return size < HUGE_BYTES ? size : 2L * size;
    }

    /** One replica's part. */
    public final class Share implements ResultMemory {
        private volatile @Nullable Runnable afterBatch;
        private long ownRetainedBytes;
        private boolean closed;
        private volatile long ownUsedBytes;
        private volatile long quotaBytes;

        private Share() {}

        /** Sets what the apply thread runs after each batch that leaves sessions open, or null. */
        public void afterBatch(@Nullable Runnable action) {
            afterBatch = action;
        }

        @Override
        public synchronized boolean tryRetain(int size) {
            long cost = costOf(size);
            if (closed) {
                return true; // at most the running batch
            }
            // The first result fits whatever its size.
            long limitBytes = budgetBytes.getAsLong() / 4 * RETAINED_QUARTERS;
            long freeBytes = limitBytes - retainedBytes.getAndAdd(cost);
            if (!FairShare.STORED.allows(ownRetainedBytes, 1, freeBytes)) {
                retainedBytes.addAndGet(-cost);
                return false;
            }
            ownRetainedBytes += cost;
            return true;
        }

        @Override
        public synchronized void release(int size) {
            if (!closed) {
                ownRetainedBytes -= costOf(size);
                retainedBytes.addAndGet(-costOf(size));
            }
        }

        /** Records the replicated state after a batch or a restore. Called on the apply thread. */
        void update(long used, long quota) {
            if (used != ownUsedBytes || quota != quotaBytes) {
                publish(used, quota);
            }
            Runnable action = afterBatch;
            if (used != 0 && action != null) {
                action.run();
            }
        }

        private synchronized void publish(long used, long quota) {
            if (!closed) {
                usedBytes.addAndGet(used - ownUsedBytes);
                groupsWithSessions.addAndGet(Long.signum(used) - Long.signum(ownUsedBytes));
                ownUsedBytes = used;
                quotaBytes = quota;
            }
        }

        /** Returns how much of results a durable state machine may store between snapshots. */
        long noteIntervalBytes() {
            return Math.max(
                    MIN_NOTE_BYTES,
                    budgetBytes.getAsLong() / NOTE_DIVISOR / Math.max(1, groupsWithSessions.get()));
        }

        public long usedBytes() {
            return ownUsedBytes;
        }

        public QuotaUse use() {
            return new QuotaUse(ownUsedBytes, quotaBytes);
        }

        /** Returns the capabilities from which the group's quota derives. */
        public MemberCapabilities members(@Nullable Configuration configuration) {
            return members.apply(configuration);
        }

        /**
         * Returns the quota that the group should have, or 0 for none. The share changes with every
         * other group's use, so the quota follows it only when that matters to this group.
         */
        public long wantedQuotaBytes(MemberCapabilities all) {
            long totalBytes = all.memoryBytes() / QUOTA_DIVISOR;
            long own = ownUsedBytes;
            long used = usedBytes.get();
            long shareBytes = rounded(FairShare.STORED.available(0, totalBytes - (used - own)));
            long current = quotaBytes;
            boolean changes =
                    current == 0
                            ? used >= totalBytes / 2 && own >= shareBytes / 2
                            : own >= Math.min(current, shareBytes) / 2 || shareBytes >= 2 * current;
            return changes ? all.allowedQuota(current, shareBytes) : current;
        }

        /** Returns the replica's memory to the host. */
        synchronized void close() {
            publish(0, 0);
            retainedBytes.addAndGet(-ownRetainedBytes);
            ownRetainedBytes = 0;
            closed = true;
        }
    }
}
