package dev.lockstep.examples.kv;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the total memory of partial and queued requests. Each client has its own limit, but thousands of clients could still exhaust memory. Thread-safe.
 */
final class RequestMemory {
    static final String FULL =
            "OVERLOADED nothing was done: pending requests have reached the memory limit";

    private final long maxBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    RequestMemory(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Creates a budget of a quarter of the maximum heap size.
     */
    static RequestMemory ofHeap() {
        return new RequestMemory(Runtime.getRuntime().maxMemory() / 4);
    }

    boolean isFull() {
        return usedBytes.get() >= maxBytes;
    }

    long usedBytes() {
        return usedBytes.get();
    }

    /**
     * One client's share of the budget. Not thread-safe.
     */
    final class Share {
        private long bytes;

        /**
         * Sets the number of bytes that this share uses.
         */
        void set(long now) {
            if (now != bytes) {
                usedBytes.addAndGet(now - bytes);
                bytes = now;
            }
        }
    }
}
