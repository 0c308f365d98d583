package dev.lockstep.raft.jackson;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The contents of a state at one moment, which another thread can read while the state changes.
 *
 * <p>A capture is a sequence of slots in depth-first order, so taking one allocates nothing per
 * value and calls no constructor. Each value starts with a slot that refers to the value itself.
 * For a value that cannot change, which is called <i>constant</i> here, that is all. Otherwise the
 * reference only gives the identity, class and final fields, and these slots follow:
 *
 * <ul>
 *   <li>a record: its components whose {@link Layout} is mutable
 *   <li>an {@code Optional}: its content
 *   <li>a list or queue: its elements
 *   <li>a set or map: its {@link Order}, then its elements, or its keys and values in turn
 *   <li>an array: its hash, or its contents in an {@link ArrayStore}
 * </ul>
 *
 * A large collection that the state holds again is only a link to its first occurrence.
 */
final class Capture {
    /** Small chunks are never copied to grow, and are cheap for a small state. */
    private static final int CHUNK_BITS = 10;

    private static final int CHUNK = 1 << CHUNK_BITS;
    private static final int OPEN = Integer.MAX_VALUE;

    final Layout root;

    private @Nullable Object[][] values = new Object[1][];

    /** 0 for a constant, the slot after the value's last, or the complement of a link's target. */
    private int[][] ends = new int[1][];

    private int size;

    Capture(Layout root) {
        this.root = root;
    }

    /** Appends a constant, and returns its slot. */
    int add(@Nullable Object value) {
        int chunk = size >>> CHUNK_BITS;
        int offset = size & (CHUNK - 1);
        if (offset == 0) {
            addChunk(chunk);
        }
        values[chunk][offset] = value;
        return size++;
    }

    private void addChunk(int chunk) {
        if (size > OPEN - 2 * CHUNK) {
            throw new IllegalArgumentException("the state has too many values");
        }
        if (chunk == values.length) {
            values = Arrays.copyOf(values, 2 * chunk);
            ends = Arrays.copyOf(ends, 2 * chunk);
        }
        values[chunk] = new Object[CHUNK];
        ends[chunk] = new int[CHUNK];
    }

    /** Appends a value whose contents follow until {@link #close}, and returns its slot. */
    int open(Object value) {
        int slot = add(value);
        setEnd(slot, OPEN);
        return slot;
    }

    void close(int slot) {
        setEnd(slot, size);
    }

    /** Appends a value that is already captured at the target. */
    void link(Object value, int target) {
        setEnd(add(value), ~target);
    }

    private void setEnd(int slot, int end) {
        ends[slot >>> CHUNK_BITS][slot & (CHUNK - 1)] = end;
    }

    private int end(int slot) {
        return ends[slot >>> CHUNK_BITS][slot & (CHUNK - 1)];
    }

    int size() {
        return size;
    }

    @Nullable Object value(int slot) {
        return values[slot >>> CHUNK_BITS][slot & (CHUNK - 1)];
    }

    /** Returns the value of a slot that is not a constant, and therefore not null. */
    Object original(int slot) {
        return Objects.requireNonNull(value(slot));
    }

    boolean isConstant(int slot) {
        return end(slot) == 0;
    }

    boolean isOpen(int slot) {
        return end(slot) == OPEN;
    }

    /** Returns the slot that the value's contents follow, which differs only for a link. */
    int resolve(int slot) {
        int end = end(slot);
        return end < 0 ? ~end : slot;
    }

    /** Returns the slot after a value and its contents. */
    int next(int slot) {
        int end = end(slot);
        return end > 0 ? end : slot + 1;
    }

    /** Returns the slot of the first element or key of a collection. */
    static int firstItem(Layout collection, int slot) {
        return slot + (collection.isKeyed() ? 2 : 1);
    }

    /** Returns the order of a set or map. */
    Order order(int slot) {
        return (Order) original(slot + 1);
    }

    /** Returns the slots of the elements or keys of a collection. */
    int[] items(Layout collection, int slot) {
        int[] items = new int[count(collection, slot)];
        for (int i = 0, at = firstItem(collection, slot); i < items.length; i++) {
            items[i] = at;
            at = next(collection.kind == Layout.Kind.MAP ? next(at) : at);
        }
        return items;
    }

    /** Returns the number of elements or entries of a collection. */
    int count(Layout collection, int slot) {
        int count = 0;
        for (int at = firstItem(collection, slot), end = next(slot); at < end; at = next(at)) {
            count++;
        }
        return count / collection.parts.length;
    }
}
