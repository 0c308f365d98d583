package dev.lockstep.raft.jackson;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Remembers what a {@link ColumnDigest} has computed for large values, in case the state shares
 * them. When it is full, it keeps only the values that took the most work. Forgetting all of them
 * could take exponential time if shared values contain each other.
 */
final class TermCache {
    /** Half of what {@link StateDigest} may remember for a single type. */
    private static final int MAX_BYTES = 1 << 20;

    /** The headers of an entry's three objects, its fields, and its slots in a table. */
    private static final int ENTRY_BYTES = 96;

    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Terms(int[] columns, long[] hashes, long whole, long work) {}

    private final List<IdentityHashMap<Object, Terms>> byColumn = new ArrayList<>();
    private long minWork = StateDigest.MIN_REMEMBERED_WORK;
    private int bytes;

    TermCache(int columnCount) {
        for (int i = 0; i < columnCount; i++) {
            byColumn.add(new IdentityHashMap<>(1));
        }
    }

    @Nullable Terms get(Column column, Object value) {
        IdentityHashMap<Object, Terms> known = byColumn.get(column.index);
        return known.isEmpty() ? null : known.get(value);
    }

    /** Returns whether a value that took this much work is worth remembering. */
    boolean accepts(long work) {
        return work >= minWork;
    }

    void put(Column column, Object value, Terms terms) {
        add(column.index, value, terms);
        while (bytes > MAX_BYTES) {
            minWork *= 2;
            bytes = 0;
            for (int i = 0; i < byColumn.size(); i++) {
                int index = i;
                // A table never shrinks, so it is replaced.
                byColumn.set(i, new IdentityHashMap<>(1))
                        .forEach((key, old) -> add(index, key, old));
            }
        }
    }

    private void add(int column, Object value, Terms terms) {
        if (accepts(terms.work())) {
            byColumn.get(column).put(value, terms);
            bytes += ENTRY_BYTES + terms.columns().length * (Integer.BYTES + Long.BYTES);
        }
    }
}
