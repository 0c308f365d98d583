package dev.lockstep.raft.jackson;

import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** One part of a state's hash: all values at one path of stored names. See {@link Columns}. */
final class Column {
    /** How the values below a collection's item are tied to that item. */
    enum Location {
        /** By its position if the collection's order counts, and otherwise not at all. */
        POSITION,
        /** By the hash of its whole key. */
        KEY
    }

    /**
     * The way to a column below.
     *
     * @param part the index in {@link Layout#parts} of the values that go there
     * @param location applies below a collection
     * @param recursion identifies a step back to an enclosing type, and is otherwise 0
     */
    record Step(int part, Location location, long recursion, Column target) {}

    /** Never that of an {@code Optional}, which shares the column of its content. */
    final Layout layout;

    /** Numbers the columns of one state from 0. */
    final int index;

    /** Identifies the column in every release. */
    long key;

    /** The key that it would have if no set or map on its path were sorted. */
    long plainKey;

    /** Further keys under which its hash is reported. */
    List<Long> otherKeys = List.of();

    /**
     * For a set or map, the key that it has under each name of an {@link Order}; otherwise null.
     */
    @Nullable ToLongFunction<Order> keyWith;

    /** Null if values are hashed whole. A record or sealed interface has one step per part. */
    Step @Nullable [] steps;

    Column(Layout layout, int index) {
        this.layout = layout;
        this.index = index;
    }
}
