package dev.lockstep.raft.runtime.request;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntSupplier;

/**
 * Counts the bytes of a group's pending local requests, and adds them to the host's total.
 * Thread-safe.
 */
public final class PendingBytes {
    private final AtomicLong own = new AtomicLong();
    private final LongAdder host;
    private final IntSupplier groups;

    /**
     * Creates the counter for one group.
     *
     * @param host the total over all groups
     * @param groups supplies the number of open groups
     */
    public PendingBytes(LongAdder host, IntSupplier groups) {
        this.host = host;
        this.groups = groups;
    }

    public void add(long bytes) {
        host.add(bytes);
        own.addAndGet(bytes);
    }

    public long getAndAdd(long bytes) {
        host.add(bytes);
        return own.getAndAdd(bytes);
    }

    public long get() {
        return own.get();
    }

    /**
     * Returns whether the host exceeds its limit and this group exceeds its even share. The backlog
     * of one stuck state machine therefore cannot block other groups.
     *
     * @param limit the host's limit
     */
    public boolean exceedsShare(long limit) {
        return host.sum() > limit && own.get() > limit / Math.max(1, groups.getAsInt());
    }

    /**
     * Returns whether the host exceeds twice its limit. This applies even to a group with nothing
     * pending, because thousands of groups with one large command each could exhaust memory.
     *
     * @param limit the host's limit
     * @param bytes the size of the new request, which has already been added
     */
    public boolean exceedsHardLimit(long limit, long bytes) {
        return host.sum() - bytes > 2 * limit;
    }
}
