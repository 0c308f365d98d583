package dev.lockstep.raft.runtime.session;

/**
 * Issues consecutive sequence numbers from 1, and tracks which are still in flight. It takes one
 * bit for each number from the lowest in flight to the last. Not thread-safe.
 */
public final class SequenceWindow {
    /** A ring with a bit set for each number in flight. Its length is a power of two. */
    private long[] words = new long[1];

    private long lowest = 1;
    private long last;

    public boolean isEmpty() {
        return lowest > last;
    }

    /** Returns the lowest number in flight, or the next number if there is none. */
    public long lowest() {
        return lowest;
    }

    /** Returns the last number issued. */
    public long last() {
        return last;
    }

    /** Issues the next number. */
    public long next() {
        if (last + 1 - lowest == (long) words.length * Long.SIZE) {
            long[] larger = new long[2 * words.length];
            for (long sequence = lowest; sequence <= last; sequence++) {
                larger[slot(larger, sequence)] |= bit(sequence);
            }
            words = larger;
        }
        last++;
        words[slot(words, last)] |= 1L << last;
        return last;
    }

    /** Removes a number, and returns whether it was in flight. */
    public boolean remove(long sequence) {
        if (sequence < lowest || sequence > last || bit(sequence) == 0) {
            return false;
        }
        words[slot(words, sequence)] &= ~(1L << sequence);
        while (lowest <= last && bit(lowest) == 0) {
            lowest++;
        }
        return true;
    }

    private long bit(long sequence) {
        return words[slot(words, sequence)] & (1L << sequence);
    }

    private static int slot(long[] ring, long sequence) {
        return (int) (sequence >>> 6) & (ring.length - 1);
    }
}
