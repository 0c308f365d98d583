package dev.lockstep.raft.rocksdb;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Merges stored rows with uncommitted changes. It reads in growing pages, so it holds no native
 * iterator that its user would have to close. Changes are looked up at each step, so the result
 * does not depend on where a batch began, which differs between replicas.
 */
final class Scan {
    private final RowSource stored;
    private final NavigableMap<byte[], Optional<byte[]>> changes;
    private final boolean descending;
    private final ArrayDeque<Row<byte[], byte[]>> page = new ArrayDeque<>();
    private KeyRange remaining;
    private int limit = 1;
    private boolean exhausted;

    Scan(
            RowSource stored,
            NavigableMap<byte[], Optional<byte[]>> changes,
            KeyRange range,
            boolean descending) {
        this.stored = stored;
        this.changes = changes;
        this.remaining = range;
        this.descending = descending;
        this.exhausted = range.isEmpty();
    }

    @Nullable Row<byte[], byte[]> next() {
        KeyRange unread = remaining;
        while (true) {
            Row<byte[], byte[]> row = peekStored();
            var change = peekChange();
            if (change == null || (row != null && precedes(row.key(), change.getKey()))) {
                if (row != null) {
                    advancePast(row.key());
                } else {
                    // Another replica may have committed the skipped deletions, and not passed
                    // them.
                    remaining = unread;
                    exhausted = unread.isEmpty();
                }
                return row;
            }
            advancePast(change.getKey());
            if (change.getValue().isPresent()) {
                return new Row<>(change.getKey(), change.getValue().get());
            }
        }
    }

    private boolean precedes(byte[] first, byte[] second) {
        int order = Arrays.compareUnsigned(first, second);
        return descending ? order > 0 : order < 0;
    }

    private void advancePast(byte[] key) {
        remaining = remaining.after(key, descending);
        if (!page.isEmpty() && Arrays.equals(page.getFirst().key(), key)) {
            page.removeFirst();
        }
    }

    private @Nullable Row<byte[], byte[]> peekStored() {
        if (page.isEmpty() && !exhausted) {
            page.addAll(stored.page(remaining, descending, limit));
            limit = (int) Math.min(Integer.MAX_VALUE, (long) limit + page.size());
            exhausted = page.isEmpty();
        }
        return page.peekFirst();
    }

    private Map.@Nullable Entry<byte[], Optional<byte[]>> peekChange() {
        if (changes.isEmpty()) {
            return null;
        }
        byte[] end = remaining.to();
        var change =
                !descending
                        ? changes.ceilingEntry(remaining.from())
                        : end == null ? changes.lastEntry() : changes.lowerEntry(end);
        return change != null && remaining.contains(change.getKey()) ? change : null;
    }
}
