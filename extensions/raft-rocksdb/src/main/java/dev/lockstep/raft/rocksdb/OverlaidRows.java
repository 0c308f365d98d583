package dev.lockstep.raft.rocksdb;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of a database as they will be once {@link HeldCommits} are written. It reports a
 * long run of held deletions as the database does, so that scans learn to skip those too.
 */
final class OverlaidRows implements RowSource {
    /** Bounds the changes that are collected again for each page that ends before them. */
    private static final int MAX_WINDOW_ROWS = 256;

    private final NavigableMap<byte[], Optional<byte[]>> held;
    private final RowSource stored;

    /**
     * Creates the source.
     *
     * @param held guarded by its monitor. Another thread may move changes from it to the database
     */
    OverlaidRows(NavigableMap<byte[], Optional<byte[]>> held, RowSource stored) {
        this.held = held;
        this.stored = stored;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        Optional<byte[]> change;
        synchronized (held) {
            change = held.get(key);
        }
        return change == null ? stored.get(key) : change.orElse(null);
    }

    @Override
    public List<Row<byte[], byte[]>> page(KeyRange range, boolean descending, int limit) {
        return Objects.requireNonNull(read(range, descending, limit, false));
    }

    @Override
    public @Nullable List<Row<byte[], byte[]>> pageBeforeDeletions(
            KeyRange range, boolean descending, int limit) {
        return read(range, descending, limit, true);
    }

    private @Nullable List<Row<byte[], byte[]>> read(
            KeyRange range, boolean descending, int limit, boolean stopsAtDeletions) {
        int maxPuts = Math.min(limit, MAX_WINDOW_ROWS);
        int skipped = 0;
        for (KeyRange rest = range; !rest.isEmpty(); ) {
            Window window = new Window(rest, descending, maxPuts);
            int wanted = skipped == 0 ? limit : Math.max(limit, window.changes.size());
            var rows =
                    stopsAtDeletions
                            ? stored.pageBeforeDeletions(window.keys, descending, wanted)
                            : stored.page(window.keys, descending, wanted);
            if (rows == null) { // a held row may come before that run
                int fewer = window.puts == maxPuts ? window.puts / 2 : window.puts;
                return fewer == 0 ? null : read(range, descending, fewer, true);
            }
            if (window.changes.isEmpty()) {
                return rows;
            }
            var merged = window.merge(rows);
            if (!merged.isEmpty() || (rows.isEmpty() && !window.isCut)) {
                return merged.subList(0, Math.min(limit, merged.size()));
            }
            skipped += window.passed;
            if (stopsAtDeletions && skipped >= Page.LONG_RUN) {
                return null;
            }
            rest = rest.after(window.changes.get(window.passed - 1).key(), descending);
        }
        return List.of();
    }

    /** The first held changes of a range, and the part of the range that has no others. */
    private final class Window {
        private final boolean descending;
        final List<Row<byte[], Optional<byte[]>>> changes = new ArrayList<>();
        KeyRange keys;
        int puts;

        /** Whether the range goes on after {@link #keys}. */
        boolean isCut;

        /** The number of changes that have been merged. */
        int passed;

        Window(KeyRange range, boolean descending, int maxPuts) {
            this.descending = descending;
            keys = range;
            synchronized (held) {
                byte[] to = range.to();
                var within =
                        to == null
                                ? held.tailMap(range.from(), true)
                                : held.subMap(range.from(), true, to, false);
                for (var change : (descending ? within.descendingMap() : within).entrySet()) {
                    byte[] key = change.getKey();
                    changes.add(new Row<>(key, change.getValue()));
                    puts += change.getValue().isPresent() ? 1 : 0;
                    if (puts == maxPuts || changes.size() - puts == Page.LONG_RUN) {
                        keys =
                                descending
                                        ? new KeyRange(key, to)
                                        : new KeyRange(range.from(), KeyRange.successor(key));
                        isCut = true;
                        break;
                    }
                }
            }
        }

        /** Merges up to the last of the stored rows, because further ones may follow it. */
        List<Row<byte[], byte[]>> merge(List<Row<byte[], byte[]>> rows) {
            List<Row<byte[], byte[]>> merged = new ArrayList<>();
            int next = 0;
            while (rows.isEmpty() ? passed < changes.size() : next < rows.size()) {
                int order =
                        rows.isEmpty()
                                ? -1
                                : passed == changes.size()
                                        ? 1
                                        : compare(changes.get(passed).key(), rows.get(next).key());
                if (order > 0) {
                    merged.add(rows.get(next++));
                } else {
                    var change = changes.get(passed++);
                    change.value().ifPresent(value -> merged.add(new Row<>(change.key(), value)));
                    next += order == 0 ? 1 : 0;
                }
            }
            return merged;
        }

        private int compare(byte[] one, byte[] other) {
            return descending
                    ? Arrays.compareUnsigned(other, one)
                    : Arrays.compareUnsigned(one, other);
        }
    }
}
