package dev.lockstep.raft.rocksdb;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Keeps scans fast after deletions. RocksDB steps over every deleted row until it compacts them, so
 * polling a queue or a table of timers would take time in proportion to the rows removed since.
 * Compacting sooner rewrites the other tables too, which share the files. Instead, scans remember
 * the long runs that they have crossed, and commits keep those ranges true.
 *
 * <p>A concurrent query works on a copy of the ranges. Those that it finds were empty in its own
 * version, so they are adopted without the keys that have been put since.
 *
 * <p>Confined to the apply thread, which must report every commit.
 */
final class DeletedRows {
    /**
     * Bounds the keys that are kept for running queries, which share them. A query that outlasts
     * this many, about 60,000 short ones, passes on no ranges.
     */
    static final int MAX_MISSED_BYTES = 4 << 20;

    private final Database database;
    private final EmptyRanges current = new EmptyRanges();
    private final Set<PinnedRows> running = new HashSet<>();
    private final Queue<PinnedRows> released = new ConcurrentLinkedQueue<>();

    DeletedRows(Database database) {
        this.database = database;
    }

    RowSource latest() {
        return new SkippingSource(database.held.latest(), current, skipped -> {});
    }

    /** Returns the rows as they are now, for use on another thread. The caller releases them. */
    PinnedRows pin() {
        adoptReleased();
        PinnedRows pinned = new PinnedRows();
        running.add(pinned);
        return pinned;
    }

    /** Reports changes that have been committed. An empty value is a deletion. */
    void onCommit(Map<byte[], Optional<byte[]>> changes) {
        adoptReleased();
        if (current.isEmpty() && running.isEmpty()) {
            return;
        }
        List<byte[]> puts = new ArrayList<>();
        long bytes = 0;
        for (var change : changes.entrySet()) {
            if (change.getValue().isPresent()) {
                current.onPut(change.getKey());
                puts.add(change.getKey());
                bytes += change.getKey().length + Page.ROW_OVERHEAD_BYTES;
            } else {
                current.onDelete(change.getKey());
            }
        }
        for (var each = running.iterator(); !puts.isEmpty() && each.hasNext(); ) {
            PinnedRows pinned = each.next();
            pinned.missed.add(puts);
            pinned.missedBytes += bytes;
            if (pinned.missedBytes > MAX_MISSED_BYTES) {
                pinned.missed.clear();
                each.remove();
            }
        }
    }

    private void adoptReleased() {
        for (PinnedRows pinned = released.poll(); pinned != null; pinned = released.poll()) {
            EmptyRanges found = pinned.found;
            if (running.remove(pinned) && !found.isEmpty()) {
                pinned.missed.forEach(keys -> keys.forEach(found::onPut));
                current.addAll(found);
            }
        }
    }

    /** The rows that a concurrent query reads, on one thread at a time. */
    final class PinnedRows {
        private final NavigableMap<byte[], Optional<byte[]>> held = database.held.writeOrCopy();
        private final Database.Version version = database.pin();
        private final EmptyRanges found = new EmptyRanges();
        private final RowSource rows =
                new SkippingSource(new OverlaidRows(held, version), current.copy(), found::add);

        /** The keys that each later commit has put. Confined to the apply thread. */
        private final List<List<byte[]>> missed = new ArrayList<>();

        private long missedBytes;

        RowSource rows() {
            return rows;
        }

        /** Releases the version. Call it after the last read. */
        void release() {
            version.release();
            released.add(this);
        }
    }
}
