package dev.lockstep.raft.rocksdb;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads one version of the rows, and steps over each long run of deleted rows only once. */
final class SkippingSource implements RowSource {
    private final RowSource stored;
    private final EmptyRanges known;
    private final Consumer<KeyRange> onSkipped;

    /**
     * Creates the source.
     *
     * @param known ranges that are empty in this version, to which scans add
     * @param onSkipped receives each range that a scan adds
     */
    SkippingSource(RowSource stored, EmptyRanges known, Consumer<KeyRange> onSkipped) {
        this.stored = stored;
        this.known = known;
        this.onSkipped = onSkipped;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        return stored.get(key);
    }

    @Override
    public List<Row<byte[], byte[]>> page(KeyRange range, boolean descending, int limit) {
        // New rows split a range into many without deletions, which one iterator crosses fastest.
        if (limit > 1 || !startsInKnownRange(range, descending)) {
            var rows = stored.pageBeforeDeletions(range, descending, limit);
            if (rows != null) {
                return rows;
            }
        }
        var rows = pageBetweenKnownRanges(range, descending, limit);
        KeyRange skipped = rows.isEmpty() ? range : range.after(rows.get(0).key(), !descending);
        known.add(skipped);
        onSkipped.accept(skipped);
        return rows;
    }

    private boolean startsInKnownRange(KeyRange range, boolean descending) {
        KeyRange empty = known.firstWithin(range, descending);
        return empty != null && range.before(empty, descending).isEmpty();
    }

    private List<Row<byte[], byte[]>> pageBetweenKnownRanges(
            KeyRange range, boolean descending, int limit) {
        KeyRange rest = range;
        while (true) {
            KeyRange empty = known.firstWithin(rest, descending);
            if (empty == null) {
                return stored.page(rest, descending, limit);
            }
            var rows = stored.page(rest.before(empty, descending), descending, limit);
            if (!rows.isEmpty()) {
                return rows;
            }
            rest = rest.before(empty, !descending);
        }
    }
}
