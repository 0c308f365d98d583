package dev.lockstep.raft.storage.wal;

import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.storage.index.CorruptSegments;
import dev.lockstep.raft.storage.index.EntryIndex;
import dev.lockstep.raft.storage.index.EntryReader;
import dev.lockstep.raft.storage.index.EntrySelection;
import dev.lockstep.raft.storage.index.RecordEncoder;
import dev.lockstep.raft.storage.index.ReplicaLog;
import dev.lockstep.raft.storage.segment.DataLoss;
import dev.lockstep.raft.storage.segment.Segments;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;

/**
 * Copies the few live entries that pin old segments, such as those of idle groups, to the end of
 * the log (log cleaning, §5.3.1). A copy replaces its original once it is durable. Only then can
 * the old segment be freed. The {@link CleaningPlan} selects the entries.
 *
 * <p>To limit latency, each sync copies a small amount. A full log copies more per sync, and frees
 * segments after each step. The host then keeps syncing, between other writes, until the log is
 * below its limit or nothing more can be freed. Runs on the log writer thread.
 */
final class Cleaner {
    private static final Logger LOG = Loggers.of(Cleaner.class);
    private static final int STEP_BYTES = 256 << 10;

    /** Limits a step, because each entry may need a separate read. */
    private static final int STEP_ENTRIES = 1024;

    private final Segments segments;
    private final WalWriter writer;
    private final EntryReader reader;
    private final LogSizeLimit bound;
    private final CorruptSegments corruptSegments;
    private final CleaningPlan plan;
    private final SnapshotRequests requests;

    private final RecordEncoder encoder = new RecordEncoder();

    /** The next index to copy for the first pinning replica. */
    private long next;

    /** Copies that are written but not yet known to be durable. */
    private final List<Copy> copies = new ArrayList<>();

    private long relocatedBytes;

    /** The bytes copied since a segment was last freed, whose originals still take space. */
    private long duplicateBytes;

    private record Copy(EntryIndex index, LogPosition entry, long place, int length) {}

    Cleaner(
            Segments segments,
            WalWriter writer,
            EntryReader reader,
            LogSizeLimit bound,
            CorruptSegments corruptSegments,
            CleaningPlan plan,
            SnapshotRequests requests) {
        this.segments = segments;
        this.writer = writer;
        this.reader = reader;
        this.bound = bound;
        this.corruptSegments = corruptSegments;
        this.plan = plan;
        this.requests = requests;
    }

    /** Returns the space in use. Copies take reserved space until their originals are freed. */
    long usedBytes() {
        return Math.max(
                0,
                segments.bytes()
                        - writer.unwrittenBytes()
                        - Math.min(duplicateBytes, bound.segmentBytes()));
    }

    /** Returns the size of all copies that have replaced their originals. */
    long relocatedBytes() {
        return relocatedBytes;
    }

    void segmentFreed() {
        duplicateBytes = 0;
    }

    /** Appends the next step's copies to the log. */
    void copy() throws IOException {
        plan.updateAfterRoll();
        if (copies.isEmpty() && plan.isBetweenStages()) {
            plan.beginStage();
            next = 0;
        }
        int bytes = bound.isFull(segments.bytes()) ? plan.fullStepBytes : STEP_BYTES;
        int entries = STEP_ENTRIES;
        while (bytes > 0 && entries > 0) {
            ReplicaLog replica = plan.firstPinning();
            if (replica == null) {
                return;
            }
            EntrySelection oldest =
                    replica.index()
                            .selectUpTo(plan.stage(), next, Math.min(bytes, STEP_BYTES), entries);
            if (oldest == null) {
                plan.firstPinningDone();
                next = 0;
                continue;
            }
            List<Entry> read = read(replica, oldest);
            for (Entry entry : read) {
                long place;
                try {
                    place = writer.writeEntry(encoder.entry(replica.key(), entry));
                } catch (DiskFullException e) {
                    return; // retried when space is available
                }
                copies.add(new Copy(replica.index(), entry.position(), place, encoder.length()));
                duplicateBytes += encoder.length();
                bytes -= encoder.length();
                entries--;
            }
            next = oldest.index(read.size());
            if (read.isEmpty() && !replica.index().isLost(next)) {
                plan.abandon();
            }
        }
    }

    /**
     * Reads entries to copy. An unreadable entry stays in place, and its readers get the error.
     * Once the log has run out of space, an entry that was read and found corrupt is marked lost
     * instead.
     */
    private List<Entry> read(ReplicaLog replica, EntrySelection oldest) {
        try {
            List<Entry> entries = reader.read(replica.key(), oldest);
            return Objects.requireNonNull(entries, "only this thread frees segments");
        } catch (IOException e) {
            if (corruptSegments.areReleased() && e instanceof StorageException corrupt) {
                corruptSegments.add(oldest.segment(0));
                Fault why = corrupt.fault();
                requests.markedLost(replica, oldest.index(0));
                replica.markLost(oldest.index(0), new DataLoss(why.code(), why.message(), false));
                LOG.warn(
                        "Entry {} of group '{}' is corrupt and unavailable until "
                                + "another member supplies a copy: {}",
                        oldest.index(0),
                        replica.group(),
                        why);
                return List.of();
            }
            return skip(replica, oldest, e);
        } catch (OutOfMemoryError e) { // a failed allocation must not stop the shared log
            return skip(replica, oldest, e);
        }
    }

    private static List<Entry> skip(ReplicaLog replica, EntrySelection oldest, Throwable why) {
        LOG.warn(
                "Cannot copy the entries of group '{}' from index {} forward, so "
                        + "their segment and later ones cannot be freed: {}",
                replica.group(),
                oldest.index(0),
                why.toString());
        return List.of();
    }

    /** Returns whether any copies still await {@link #commitCopies}. */
    boolean hasCopies() {
        return !copies.isEmpty();
    }

    /**
     * Points the indexes at the copies. Call it only when everything written is durable.
     *
     * @return whether segments may have become free
     */
    boolean commitCopies() {
        for (Copy copy : copies) {
            LogPosition entry = copy.entry();
            // If a full disk delayed the sync, the entry may have been dropped since.
            if (copy.index().contains(entry.term(), entry.index())) {
                copy.index().relocate(entry.index(), copy.place(), copy.length());
                relocatedBytes += copy.length();
            }
        }
        boolean any = !copies.isEmpty();
        copies.clear();
        return any;
    }
}
