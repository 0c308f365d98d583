package dev.lockstep.examples.kv.protocol;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the total memory of partial and queued requests. Each client has its own limit, but
 * thousands of clients could still exhaust memory. Thread-safe.
 */
public final class RequestMemory {
    public static final String FULL =
            "OVERLOADED nothing was done: pending requests have reached the memory limit";

    private final long maxBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    public RequestMemory(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Creates a budget of a quarter of the maximum heap size. */
    public static RequestMemory ofHeap() {
        return new RequestMemory(Runtime.getRuntime().maxMemory() / 4);
    }

    public boolean isFull() {
        return usedBytes.get() >= maxBytes;
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    /** One client's share of the budget. Not thread-safe. */
    public final class Share {
        private long bytes;

        /** Sets the number of bytes that this share uses. */
        public void set(long now) {
            if (now != bytes) {
                usedBytes.addAndGet(now - bytes);
                bytes = now;
            }
        }
    }
}
