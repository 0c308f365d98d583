package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.concurrent.PlatformThread;
import dev.lockstep.raft.runtime.log.GroupAccount;
import dev.lockstep.raft.spi.FairShare;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Counts a group's pending local requests. The configured limits apply to their weight, and the
 * memory budget to the heap that they use. Thread-safe.
 */
public final class PendingBytes {
    /** The heap that a request's futures and tasks need beyond its weight. */
    private static final long EXTRA_HEAP_BYTES = 320;

    /** The host's limit divided by this is kept for groups that have nothing pending. */
    private static final int FIRST_REQUESTS_DIVISOR = 16;

    private static final int WEIGHT_BITS = 40;

    private static final AtomicLongFieldUpdater<PendingBytes> OWN =
            AtomicLongFieldUpdater.newUpdater(PendingBytes.class, "own");

    /** The number of requests above {@link #WEIGHT_BITS}, and their weight below: one update. */
    private volatile long own;

    private final LongAdder host;
    private final @Nullable GroupAccount account;

    /**
     * Creates the counter for one group.
     *
     * @param host the total weight over all groups
     * @param account is charged for the requests, unless it is null
     */
    public PendingBytes(LongAdder host, @Nullable GroupAccount account) {
        this.host = host;
        this.account = account;
    }

    /** Creates a counter that is not charged to the budget. */
    public PendingBytes(LongAdder host) {
        this(host, null);
    }

    /** Adds one request by its weight, or removes one by the negated weight. */
    public void add(long bytes) {
        long unused = getAndAdd(bytes);
    }

    /** Like {@link #add}, and returns the previous weight. */
    public long getAndAdd(long bytes) {
        return update(Long.signum(bytes), bytes);
    }

    /** Removes several requests, given their total weight. */
    public void remove(int requests, long bytes) {
        long unused = update(-requests, -bytes);
    }

    private long update(long requests, long bytes) {
        host.add(bytes);
        long change = (requests << WEIGHT_BITS) + bytes;
        long before = OWN.getAndAdd(this, change);
        if (account != null
                && GroupAccount.wholeUnits(heapBytes(before))
                        != GroupAccount.wholeUnits(heapBytes(before + change))) {
            GroupAccount to = account;
            PlatformThread.run(() -> charge(to));
        }
        return weight(before);
    }

    /** Reads the count again under the lock, so that the last charge is the current one. */
    private synchronized void charge(GroupAccount to) {
        to.set(heapBytes(own));
    }

    /** Returns the weight of the pending requests. */
    public long get() {
        return weight(own);
    }

    /** Returns whether the budget has space for another request. */
    public boolean fitsBudget(long bytes, boolean essential) {
        if (account == null) {
            return true;
        }
        long held = heapBytes(own);
        return essential
                ? account.allowsEssential(held, bytes + EXTRA_HEAP_BYTES)
                : account.allows(held, bytes + EXTRA_HEAP_BYTES);
    }

    /**
     * Returns whether the host's configured limit has space for a request that was just added. The
     * groups share twice the limit, so that one alone can reach it. As in the budget, a part is
     * kept for the first request of each group, and below the limit that request may have any size.
     *
     * @param heldBytes the weight of the group's earlier requests
     */
    public boolean fitsHost(long limitBytes, long heldBytes, long bytes) {
        long earlier = host.sum() - bytes;
        long free = 2 * limitBytes - earlier;
        return heldBytes == 0
                ? earlier < limitBytes || FairShare.BACKLOG.allows(0, bytes, free)
                : FairShare.BACKLOG.allows(
                        heldBytes, bytes, free - limitBytes / FIRST_REQUESTS_DIVISOR);
    }

    /** Returns the group's charge to the budget. */
    public long chargedBytes() {
        return account == null ? 0 : account.chargedBytes();
    }

    /** Releases the charge of a closed group, whose state machine may never run its queries. */
    public void close() {
        if (account != null) {
            account.close();
        }
    }

    private static long weight(long packed) {
        return (packed << (Long.SIZE - WEIGHT_BITS)) >> (Long.SIZE - WEIGHT_BITS);
    }

    private static long heapBytes(long packed) {
        long weight = weight(packed);
        return weight + ((packed - weight) >> WEIGHT_BITS) * EXTRA_HEAP_BYTES;
    }
}
