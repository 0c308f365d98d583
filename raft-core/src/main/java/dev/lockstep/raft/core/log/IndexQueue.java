package dev.lockstep.raft.core.log;

/**
 * A queue of log indexes, each with a number of bytes. It allocates nothing per element, and needs
 * no array while it holds at most one.
 */
public final class IndexQueue {
    private static final long[] NONE = {};

    private long firstIndex;
    private long firstBytes;

    /** A ring of the pairs after the first. Its length is 0 or a power of two. */
    private long[] rest = NONE;

    private int start;
    private int size;

    public int size() {
        return size;
    }

    public boolean isEmpty() {
        return size == 0;
    }

    /** Returns the index of an element, counted from 0 at the oldest. */
    public long index(int element) {
        assert element >= 0 && element < size : "element " + element + " of " + size;
        return element == 0 ? firstIndex : rest[slot(element)];
    }

    /** Returns the bytes of an element, counted from 0 at the oldest. */
    public long bytes(int element) {
        assert element >= 0 && element < size : "element " + element + " of " + size;
        return element == 0 ? firstBytes : rest[slot(element) + 1];
    }

    public long lastIndex() {
        return index(size - 1);
    }

    public long lastBytes() {
        return bytes(size - 1);
    }

    public void add(long index, long bytes) {
        if (size == 0) {
            firstIndex = index;
            firstBytes = bytes;
        } else {
            if (2 * size > rest.length) {
                grow();
            }
            rest[slot(size)] = index;
            rest[slot(size) + 1] = bytes;
        }
        size++;
    }

    /** Removes the oldest element and returns its bytes. */
    public long removeFirst() {
        long removed = bytes(0);
        if (size > 1) {
            firstIndex = index(1);
            firstBytes = bytes(1);
            start = slot(2);
        }
        size--;
        return removed;
    }

    /** Removes the newest element and returns its bytes. */
    public long removeLast() {
        long removed = lastBytes();
        size--;
        return removed;
    }

    public void clear() {
        size = 0;
    }

    private int slot(int element) {
        return (start + 2 * (element - 1)) & (rest.length - 1);
    }

    private void grow() {
        long[] larger = new long[Math.max(2, 2 * rest.length)];
        System.arraycopy(rest, start, larger, 0, rest.length - start);
        System.arraycopy(rest, 0, larger, rest.length - start, start);
        rest = larger;
        start = 0;
    }
}
