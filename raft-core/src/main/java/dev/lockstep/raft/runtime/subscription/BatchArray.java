package dev.lockstep.raft.runtime.subscription;

import dev.lockstep.raft.model.EventBatch;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Event batches in the order of their indexes. One writer at a time appends and removes, and
 * readers need no lock. Slots are never reused: the writer continues in a {@linkplain #resized
 * copy}.
 */
final class BatchArray {
    private static final int MIN_SLOTS = 8;

    private final AtomicReferenceArray<@Nullable EventBatch> slots;
    private volatile int end;
    private int start;

    BatchArray() {
        this(MIN_SLOTS);
    }

    private BatchArray(int capacity) {
        slots = new AtomicReferenceArray<>(capacity);
    }

    /** Returns this array if it has a free slot and is not mostly unused, and otherwise a copy. */
    BatchArray resized() {
        int capacity = Math.max(MIN_SLOTS, 2 * (end - start));
        if (end < slots.length() && slots.length() <= 2 * capacity) {
            return this;
        }
        BatchArray copy = new BatchArray(capacity);
        for (int slot = start; slot < end; slot++) {
            copy.slots.setPlain(slot - start, slots.getPlain(slot));
        }
        copy.end = end - start;
        return copy;
    }

    void append(EventBatch batch) {
        int slot = end;
        slots.setPlain(slot, batch);
        end = slot + 1;
    }

    @Nullable EventBatch oldest() {
        return start == end ? null : slots.getPlain(start);
    }

    void removeOldest() {
        slots.setRelease(start++, null);
    }

    /** Returns the slot after the newest batch. */
    int end() {
        return end;
    }

    /** Returns the batch in a slot before the end, or null if it has been removed. */
    @Nullable EventBatch at(int slot) {
        return slots.getAcquire(slot);
    }

    /** Returns the first slot whose batch is after an index, or the end. */
    int slotAfter(long index) {
        int low = 0;
        for (int high = end; low < high; ) {
            int middle = (low + high) >>> 1;
            EventBatch batch = at(middle);
            if (batch == null || batch.index() <= index) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Returns the batch with an index, or null if it has been removed. */
    @Nullable EventBatch find(long index) {
        int slot = slotAfter(index - 1);
        EventBatch batch = slot < end ? at(slot) : null;
        return batch != null && batch.index() == index ? batch : null;
    }
}
