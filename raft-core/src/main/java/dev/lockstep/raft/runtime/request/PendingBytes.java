package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.runtime.log.GroupAccount;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Counts a group's pending local requests. The configured limits apply to their weight, and the
 * memory budget to the heap that they use. Thread-safe.
 */
public final class PendingBytes {
    /** The heap that a request's futures and tasks need beyond its weight. */
    private static final long EXTRA_HEAP_BYTES = 320;

    private static final int WEIGHT_BITS = 40;

    private static final AtomicLongFieldUpdater<PendingBytes> OWN =
            AtomicLongFieldUpdater.newUpdater(PendingBytes.class, "own");

    /** The number of requests above {@link #WEIGHT_BITS}, and their weight below: one update. */
    private volatile long own;

    private final LongAdder host;
    private final IntSupplier groups;
    private final @Nullable GroupAccount account;

    /**
     * Creates the counter for one group.
     *
     * @param host the total weight over all groups
     * @param groups supplies the number of open groups
     * @param account is charged for the requests, unless it is null
     */
    public PendingBytes(LongAdder host, IntSupplier groups, @Nullable GroupAccount account) {
        this.host = host;
        this.groups = groups;
        this.account = account;
    }

    /** Creates a counter that is not charged to the budget. */
    public PendingBytes(LongAdder host, IntSupplier groups) {
        this(host, groups, null);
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
    void remove(int requests, long bytes) {
        long unused = update(-requests, -bytes);
    }

    private long update(long requests, long bytes) {
        host.add(bytes);
        long change = (requests << WEIGHT_BITS) + bytes;
        long before = OWN.getAndAdd(this, change);
        if (account != null
                && GroupAccount.wholeUnits(heapBytes(before))
                        != GroupAccount.wholeUnits(heapBytes(before + change))) {
            charge(account);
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
     * Returns whether the host exceeds its limit and this group exceeds its even share. The backlog
     * of one stuck state machine therefore cannot block other groups.
     *
     * @param limit the host's limit
     */
    public boolean exceedsShare(long limit) {
        return get() > limit / Math.max(1, groups.getAsInt()) && host.sum() > limit;
    }

    /**
     * Returns whether the host exceeds twice its limit, which applies even to a group with nothing
     * pending.
     *
     * @param limit the host's limit
     * @param bytes the size of the new request, which has already been added
     */
    public boolean exceedsHardLimit(long limit, long bytes) {
        return host.sum() - bytes > 2 * limit;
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
