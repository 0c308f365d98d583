package dev.lockstep.raft.applied;

import dev.lockstep.raft.model.Payload;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A session's encoded responses, sorted by sequence number. Clients usually add at the end and
 * always remove at the start, which takes constant time. The memory depends on the number of
 * responses, however sparse their sequence numbers are.
 */
final class Responses {
    private static final int MIN_CAPACITY = 4;

    /** The arrays shrink once they have this many slots for each response. */
    private static final int MAX_SLOTS_PER_RESPONSE = 8;

    private long[] sequences = new long[MIN_CAPACITY];
    private Payload[] payloads = new Payload[MIN_CAPACITY];
    private int start;
    private int end;

    int size() {
        return end - start;
    }

    boolean isEmpty() {
        return start == end;
    }

    int capacity() {
        return sequences.length;
    }

    long sequenceAt(int position) {
        return sequences[start + position];
    }

    Payload responseAt(int position) {
        return payloads[start + position];
    }

    @Nullable Payload get(long sequence) {
        int slot = search(sequence);
        return slot < 0 ? null : payloads[slot];
    }

    void put(long sequence, Payload response) {
        if (end == sequences.length) {
            resize();
        }
        int slot = search(sequence);
        if (slot < 0) {
            slot = -slot - 1;
            if (slot < end) {
                System.arraycopy(sequences, slot, sequences, slot + 1, end - slot);
                System.arraycopy(payloads, slot, payloads, slot + 1, end - slot);
            }
            sequences[slot] = sequence;
            end++;
        }
        payloads[slot] = response;
    }

    /** Removes the given number of responses with the lowest sequence numbers. */
    void removeFirst(int count, RetainedResults results) {
        for (int i = 0; i < count; i++) {
            results.remove(responseAt(i));
        }
        Arrays.fill(payloads, start, start + count, null);
        start += count;
        if (capacity() / MAX_SLOTS_PER_RESPONSE > size()) {
            resize();
        } else if (isEmpty()) {
            start = 0;
            end = 0;
        }
    }

    /** Returns the slot as {@link Arrays#binarySearch} does. */
    private int search(long sequence) {
        return isEmpty() || sequence > sequences[end - 1]
                ? -end - 1
                : Arrays.binarySearch(sequences, start, end, sequence);
    }

    /** Moves the responses to the start of arrays that are at most half full. */
    private void resize() {
        int size = size();
        if (size <= capacity() / 2 && size >= capacity() / MAX_SLOTS_PER_RESPONSE) {
            System.arraycopy(sequences, start, sequences, 0, size);
            System.arraycopy(payloads, start, payloads, 0, size);
            Arrays.fill(payloads, size, end, null);
        } else {
            int capacity = Math.max(MIN_CAPACITY, size * 3);
            sequences = Arrays.copyOfRange(sequences, start, start + capacity);
            payloads = Arrays.copyOfRange(payloads, start, start + capacity);
        }
        start = 0;
        end = size;
    }
}
