package dev.lockstep.raft.applied;

import dev.lockstep.raft.model.Payload;

/**
 * Counts the results in a session table. The replicated totals include the results that this
 * replica has discarded, so they are the same on all replicas.
 */
final class RetainedResults {
    /** The sequence number and the length. */
    private static final int SERIALIZED_OVERHEAD_BYTES = 8 + 4;

    /** Slots, a payload and an array header. All versions must agree on this value. */
    private static final int HEAP_OVERHEAD_BYTES = 112;

    /** Discarding a result up to this size would save little. */
    private static final int SMALL_BYTES = 128;

    private final ResultMemory memory;
    private long count;
    private long bytes;
    private long largeBytes;

    /** The part of {@link #bytes} that this replica does not hold. */
    private long discardedBytes;

    RetainedResults(ResultMemory memory) {
        this.memory = memory;
    }

    /** Counts a response, and returns what to store for it. */
    Payload add(Payload response) {
        boolean fits = response.size() <= SMALL_BYTES || memory.tryRetain(response.size());
        Payload stored = fits ? response : DiscardedResult.of(response);
        count(stored, 1);
        return stored;
    }

    void remove(Payload stored) {
        if (stored.size() > SMALL_BYTES) {
            memory.release(stored.size());
        }
        count(stored, -1);
    }

    private void count(Payload stored, long sign) {
        long size = DiscardedResult.originalSize(stored);
        count += sign;
        bytes += sign * size;
        largeBytes += size > SMALL_BYTES ? sign * (size + HEAP_OVERHEAD_BYTES) : 0;
        discardedBytes += sign * (size - stored.size());
    }

    long heapBytes() {
        return bytes + count * HEAP_OVERHEAD_BYTES;
    }

    long largeHeapBytes() {
        return largeBytes;
    }

    /** Returns the serialized size on a replica that has discarded nothing. */
    long serializedBytes() {
        return bytes + count * SERIALIZED_OVERHEAD_BYTES;
    }

    long discardedBytes() {
        return discardedBytes;
    }
}
