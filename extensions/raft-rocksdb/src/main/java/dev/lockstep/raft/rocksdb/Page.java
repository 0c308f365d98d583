package dev.lockstep.raft.rocksdb;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.PerfContext;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;

/**
 * The first rows of a range, read with one native iterator.
 *
 * @param endsAtDeletions whether the read stopped at a long run of deleted rows
 * @param skippedDeletions the deleted rows that it stepped over, or 0 if it stopped at such a run
 */
record Page(List<Row<byte[], byte[]>> rows, boolean endsAtDeletions, long skippedDeletions) {
    static final Page EMPTY = new Page(List.of(), false, 0);
    static final int MAX_BYTES = 256 << 10;
    static final int ROW_OVERHEAD_BYTES = 32;

    /**
     * Measured against 16, with which a table that had lost 98% of its rows took twice as long to
     * scan, and against 256, with which a queue with stuck rows took twice as long to poll.
     */
    static final int LONG_RUN = 64;

    /** Reads a page. The caller keeps the database and the snapshot open. */
    static Page read(
            RocksDB db,
            @Nullable Snapshot snapshot,
            KeyRange range,
            boolean descending,
            int limit,
            boolean stopsAtDeletions)
            throws RocksDBException {
        List<Row<byte[], byte[]>> rows = new ArrayList<>();
        try (Slice from = new Slice(range.from());
                Slice to = range.to() == null ? null : new Slice(range.to());
                ReadOptions reads = new ReadOptions()) {
            reads.setSnapshot(snapshot).setIterateLowerBound(from);
            if (to != null) {
                reads.setIterateUpperBound(to);
            }
            reads.setMaxSkippableInternalKeys(stopsAtDeletions ? LONG_RUN : 0);
            PerfContext counters = db.getPerfContext(); // of this thread
            long skippedBefore = counters.getInternalDeleteSkippedCount();
            try (RocksIterator cursor = db.newIterator(reads)) {
                collect(cursor, descending, limit, rows);
            }
            return new Page(rows, false, counters.getInternalDeleteSkippedCount() - skippedBefore);
        } catch (RocksDBException e) {
            if (stopsAtDeletions
                    && e.getStatus() != null
                    && e.getStatus().getCode() == Status.Code.Incomplete) {
                return new Page(rows, true, 0);
            }
            throw e;
        }
    }

    private static void collect(
            RocksIterator cursor, boolean descending, int limit, List<Row<byte[], byte[]>> rows)
            throws RocksDBException {
        long bytes = 0;
        Runnable start = descending ? cursor::seekToLast : cursor::seekToFirst;
        Runnable step = descending ? cursor::prev : cursor::next;
        for (start.run(); cursor.isValid(); step.run()) {
            Row<byte[], byte[]> row = new Row<>(cursor.key(), cursor.value());
            rows.add(row);
            bytes += row.key().length + row.value().length + ROW_OVERHEAD_BYTES;
            if (rows.size() == limit || bytes >= MAX_BYTES) {
                break;
            }
        }
        cursor.status(); // a read error also ends the iteration
    }
}
