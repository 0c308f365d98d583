package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.rocksdb.StoredFiles.File;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts deleted rows away once they waste a third of what that compaction would read. They waste
 * disk, which each open and sync checks, and the time of the scans that step over them.
 *
 * <p>All tables share the files, so a compaction can rewrite most of the store. RocksDB's own rule
 * for files with many deletions ignores that cost, and rewrites the store at each flush of a queue.
 * Without any rule, deleted rows stay until enough other rows have been written. Thread-safe.
 */
final class DeletionCompactor {
    /** Keeps the files within 1.5 times the live rows, and rewrites at most 2 bytes per deleted. */
    private static final int WASTE_DIVISOR = 3;

    /** Stepping over a deleted row takes 0.4 µs, in which a compaction handles about 100 bytes. */
    private static final int BYTES_PER_STEP = 100 / WASTE_DIVISOR;

    /** About 0.2 s of scans, which is as long as the flush of a full write buffer takes. */
    private static final long STEPS_PER_CHECK = 500_000;

    /** A write buffer and a segment of the Raft log, which may share the volume. */
    private static final long RESERVE_BYTES = 128 << 20;

    /** A file costs a descriptor. At this weight, 21 stranded files pay for one full file. */
    private static final long STRANDED_FILE_BYTES = 1 << 20;

    /** Nothing signals the end of a checkpoint, and each later sync may be that of the next one. */
    private static final long RETRY_SECONDS = 5;

    private static final Logger LOG = LoggerFactory.getLogger(RocksStateMachine.class);

    private static final HostFinding PINNED =
            HostFinding.ok(
                    "disk", "deleted rows stay until a checkpoint no longer links their files");

    /** One thread for all stores, like RocksDB's own for compactions. It ends when it is idle. */
    private static final ScheduledThreadPoolExecutor THREAD =
            new ScheduledThreadPoolExecutor(
                    1,
                    task -> {
                        Thread thread = new Thread(null, task, "lockstep-store-compact", 0, false);
                        thread.setDaemon(true);
                        return thread;
                    });

    static {
        THREAD.setKeepAliveTime(100, TimeUnit.MILLISECONDS);
        THREAD.allowCoreThreadTimeOut(true);
    }

    private final Database database;
    private final AtomicBoolean isDiskCheckQueued = new AtomicBoolean();

    /** Scans may force one flush between two syncs, because flushes cause compactions. */
    private final AtomicBoolean mayFlushForScans = new AtomicBoolean(true);

    /** Why the last check of the disk could not compact. */
    private volatile @Nullable HostFinding obstacle;

    private DeletedBytes deleted = DeletedBytes.NONE;
    private @Nullable KeyRange scanned;
    private long steps;
    private long nextCheckSteps = STEPS_PER_CHECK;
    private long stepsSinceSync;

    /** What compactions for scans have read since the last sync interval without slow scans. */
    private long spentBytes;

    DeletionCompactor(Database database) {
        this.database = database;
    }

    /** Adds the rows that a write has deleted. */
    synchronized void add(DeletedBytes more) {
        deleted = deleted.plus(more);
    }

    synchronized DeletedBytes deleted() {
        return deleted;
    }

    private synchronized void subtract(DeletedBytes gone) {
        deleted = deleted.minus(gone);
    }

    /** Records that a scan of a range has stepped over deleted rows. */
    synchronized void onScan(KeyRange range, long moreSteps) {
        scanned = scanned == null ? range : scanned.span(range);
        steps += moreSteps;
        stepsSinceSync += moreSteps;
        if (steps >= nextCheckSteps) {
            nextCheckSteps = Long.MAX_VALUE;
            KeyRange checked = scanned;
            inBackground(() -> checkScans(checked), 0);
        }
    }

    /** Starts a check of the disk. Call it after an open or a sync. */
    void onFlushed() {
        mayFlushForScans.set(true);
        synchronized (this) {
            spentBytes = stepsSinceSync < STEPS_PER_CHECK ? 0 : spentBytes;
            stepsSinceSync = 0;
        }
        queueDiskCheck(0);
    }

    private void queueDiskCheck(long delaySeconds) {
        if (isDiskCheckQueued.compareAndSet(false, true)) {
            inBackground(this::checkDisk, delaySeconds);
        }
    }

    Stream<HostFinding> findings() {
        return Stream.ofNullable(obstacle);
    }

    private void checkDisk() throws IOException {
        isDiskCheckQueued.set(false);
        HostFinding found = compactIfWasteful();
        if (found != null && found.isAlarm() && findings().noneMatch(HostFinding::isAlarm)) {
            LOG.warn("In {}, {}. {}", database.path(), found.message(), found.remedy());
        }
        obstacle = found;
        if (PINNED.equals(found)) {
            queueDiskCheck(RETRY_SECONDS);
        }
    }

    private @Nullable HostFinding compactIfWasteful() throws IOException {
        // In this order, no deletion is counted that neither the buffers nor the files show.
        DeletedBytes counted = deleted();
        long buffered = database.bufferedDeletions();
        StoredFiles files = database.files();
        DeletedBytes left = counted.limitTo(buffered + files.deletions());
        subtract(counted.minus(left)); // RocksDB has compacted those itself
        long cost = files.bytesToCompact(KeyRange.ALL);
        if (cost > 0 && WASTE_DIVISOR * left.bytes() >= cost) {
            if (buffered > 0) {
                database.flush(true);
            }
            HostFinding found = compact(KeyRange.ALL, left.bytes());
            subtract(found == null ? left : DeletedBytes.NONE);
            return found;
        }
        List<File> stranded = files.stranded();
        long waste =
                stranded.stream().mapToLong(f -> Math.max(f.bytes(), STRANDED_FILE_BYTES)).sum();
        KeyRange keys = stranded.stream().map(File::keys).reduce(KeyRange::span).orElse(null);
        return keys != null && WASTE_DIVISOR * waste >= files.bytesToCompact(keys)
                ? compact(keys, 0)
                : null;
    }

    private void checkScans(KeyRange range) throws IOException {
        try {
            if (database.bufferedDeletions() > 0
                    && paysForScans(database.files().bytesToCompact(range))
                    && mayFlushForScans.getAndSet(false)) {
                database.flush(true);
            }
            long cost = database.files().bytesToCompact(range);
            if (paysForScans(cost) && compact(range, 0) == null) {
                onCompactedForScans(cost);
            }
        } finally {
            onScansChecked();
        }
    }

    /**
     * If new deletions have undone earlier compactions, the scans of one sync interval must make up
     * for those too.
     */
    private synchronized boolean paysForScans(long cost) {
        long counted = spentBytes == 0 ? steps : Math.min(steps, stepsSinceSync);
        return WASTE_DIVISOR * (counted * BYTES_PER_STEP - spentBytes) >= cost;
    }

    private synchronized void onCompactedForScans(long cost) {
        scanned = null;
        steps = 0;
        spentBytes += cost;
    }

    private synchronized void onScansChecked() {
        nextCheckSteps = steps + STEPS_PER_CHECK;
    }

    /**
     * Compacts a range's deletions away, or returns why they must stay for now.
     *
     * @param deletedBytes how much of the input is known not to reach the output
     */
    private @Nullable HostFinding compact(KeyRange range, long deletedBytes) throws IOException {
        database.resumeCompactions(); // first, so that a checkpoint is either seen or cancels this
        List<File> input = database.files().toCompact(range);
        if (input.stream().anyMatch(file -> file.isLinked(database.path()))) {
            return PINNED;
        }
        // A step's output exists beside its input, and a full disk would stop all writes. The
        // deleted bytes are an estimate, which may exceed the input, and a query may keep them.
        long kept = Math.abs(input.stream().mapToLong(File::bytes).sum() - deletedBytes);
        long output =
                Math.min(input.stream().mapToLong(File::diskBytes).sum(), database.maxStepBytes());
        output = database.hasPinnedRows() ? output : Math.min(output, 2 * kept);
        long needed = output + Math.min(output, RESERVE_BYTES);
        if (database.usableBytes() < needed) {
            return HostFinding.warning(
                    "disk",
                    "the space of deleted rows cannot return, because their compaction needs "
                            + ((needed >> 20) + 1)
                            + " MiB of free space",
                    "Enlarge the volume, delete more rows, or lower max_compaction_bytes. The store"
                            + " tries again after its next snapshot or restart");
        }
        for (KeyRange keys :
                KeyRange.merge(
                        input.stream().filter(file -> file.overlaps(range)).map(File::keys))) {
            if (!database.compact(keys.intersect(range))) {
                return PINNED;
            }
        }
        return null;
    }

    private interface Check {
        void run() throws IOException;
    }

    private static void inBackground(Check check, long delaySeconds) {
        var unused =
                THREAD.schedule(
                        () -> {
                            try {
                                check.run();
                            } catch (IOException | RuntimeException e) {
                                // The database is closed, or has recorded its failure.
                                LOG.debug("Deleted rows were not compacted", e);
                            }
                        },
                        delaySeconds,
                        TimeUnit.SECONDS);
    }
}
