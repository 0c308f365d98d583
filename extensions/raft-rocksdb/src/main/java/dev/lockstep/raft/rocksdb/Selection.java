package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.Payload;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a table that {@link ReadView#scan(Selection)} and {@link
 * ReadView#scanDescending(Selection)} return. Start with {@link Table#where}. Immutable.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class Selection<K, V> {
    private final Table<K, V> table;
    private final int leading;
    private final byte[] prefix;
    private final KeyRange range;
    private final byte @Nullable [] cursor;

    Selection(Table<K, V> table, int leading, byte[] prefix) {
        this(table, leading, prefix, KeyRange.startingWith(prefix), null);
    }

    private Selection(
            Table<K, V> table,
            int leading,
            byte[] prefix,
            KeyRange range,
            byte @Nullable [] cursor) {
        this.table = table;
        this.leading = leading;
        this.prefix = prefix;
        this.range = range;
        this.cursor = cursor;
    }

    /**
     * Sets the lowest value of the component that follows those given to {@link Table#where}.
     *
     * @throws IllegalArgumentException if there is no such component, or the value is null or has
     *     another type
     */
    public Selection<K, V> from(Object lowest) {
        return new Selection<>(
                table, leading, prefix, new KeyRange(bound(lowest), range.to()), cursor);
    }

    /**
     * Sets the exclusive upper bound of the component that follows those given to {@link
     * Table#where}.
     *
     * @throws IllegalArgumentException if there is no such component, or the value is null or has
     *     another type
     */
    public Selection<K, V> to(Object end) {
        return new Selection<>(
                table, leading, prefix, new KeyRange(range.from(), bound(end)), cursor);
    }

    /**
     * Continues a scan: leaves out the key, and all that precede it in the scan's direction. The
     * key need not exist, and cannot widen the selection.
     *
     * @param key the last key of the previous page, or {@code null} for the first page
     */
    public Selection<K, V> after(@Nullable K key) {
        return new Selection<>(
                table, leading, prefix, range, key == null ? null : table.encodeKey(key));
    }

    private byte[] bound(Object value) {
        Payload component = table.compositeKeys().encodeComponents(leading, value);
        return Table.concat(prefix, component);
    }

    Table<K, V> table() {
        return table;
    }

    KeyRange range(boolean descending) {
        return cursor == null ? range : range.intersect(KeyRange.ALL.after(cursor, descending));
    }
}
