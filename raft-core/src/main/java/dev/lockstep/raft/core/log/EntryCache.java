package dev.lockstep.raft.core.log;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.run.Entries;
import dev.lockstep.raft.run.Run;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The latest entries of a log, as a ring of runs. Each run is compact, so the cache keeps little
 * more reachable than it counts. Sizes are {@linkplain Entry#weightBytes weights}.
 *
 * <p>A leader adds its entries one by one. Those of one turn are packed into a run when they are
 * first read.
 */
final class EntryCache {
    /** Bounds the work when a run is cut, and the buffer in which the log encodes it. */
    private static final int MAX_RUN_BYTES = 128 << 10;

    /**
     * A larger entry gains nothing in a run, and the log writes it without a copy if it is alone.
     */
    private static final int MAX_PACKED_BYTES = 4 << 10;

    private static final int MIN_RING_SIZE = 4;

    /**
     * Up to this size the ring is copied now and then: G1 rescans an old array after each store.
     */
    private static final int SMALL_RING_SIZE = 32;

    /** A reference and a cumulative size. */
    private static final int SLOT_BYTES = 12;

    private Run[] ring = new Run[MIN_RING_SIZE];

    /** The cumulative size before each run in the ring. */
    private long[] bytesBefore = new long[MIN_RING_SIZE];

    // The runs are numbered from firstRun up to, but excluding, endRun.
    private long firstRun;
    private long endRun;

    private long firstIndex;
    private long lastIndex;

    // The cumulative sizes before the first entry and after the last.
    private long startBytes;
    private long endBytes;

    /** Whether the last run may take further entries, because nothing has read it. */
    private boolean isOpen;

    /** The payloads that follow the last run and are not yet packed into it, or null. */
    private @Nullable List<Payload> unpacked;

    /** Creates an empty cache for a log that ends at an index. */
    EntryCache(long lastIndex) {
        this.firstIndex = lastIndex + 1;
        this.lastIndex = lastIndex;
    }

    long firstIndex() {
        return firstIndex;
    }

    long bytes() {
        return endBytes - startBytes;
    }

    /** Returns the heap that the ring uses beyond that of an empty cache. */
    long ringBytes() {
        return (long) (ring.length - MIN_RING_SIZE) * SLOT_BYTES;
    }

    /** Adds the next entry, to the last run if it belongs there. */
    void add(Entry entry) {
        if (isOpen && continuesLastRun(entry)) {
            if (unpacked == null) {
                unpacked = new ArrayList<>();
            }
            unpacked.add(entry.payload());
            lastIndex++;
            endBytes += entry.weightBytes();
        } else {
            add(Run.of(entry));
            isOpen = entry.weightBytes() <= MAX_PACKED_BYTES;
        }
    }

    private boolean continuesLastRun(Entry entry) {
        int slot = slot(endRun - 1);
        Run last = ring[slot];
        return entry.term() == last.term()
                && entry.kind() == last.kind()
                && entry.timestampMillis() == last.timestampMillis()
                && entry.weightBytes() <= MAX_PACKED_BYTES
                && endBytes - bytesBefore[slot] + entry.weightBytes() <= MAX_RUN_BYTES;
    }

    void add(Run run) {
        pack();
        if (endRun - firstRun == ring.length) {
            resize(2 * ring.length);
        } else if (endRun % SMALL_RING_SIZE == 0 && ring.length <= SMALL_RING_SIZE) {
            ring = ring.clone();
        }
        ring[slot(endRun)] = run.compact();
        bytesBefore[slot(endRun++)] = endBytes;
        lastIndex = run.lastIndex();
        endBytes += run.weightBytes();
    }

    private void pack() {
        isOpen = false;
        if (unpacked != null) {
            ring[slot(endRun - 1)] = ring[slot(endRun - 1)].followedBy(unpacked);
            unpacked = null;
        }
    }

    /** Returns the size of a range of entries, both ends included. */
    long bytes(long from, long to) {
        return bytesUpTo(to) - bytesUpTo(from - 1);
    }

    private long bytesUpTo(long index) {
        if (index < firstIndex || index == lastIndex) {
            return index < firstIndex ? startBytes : endBytes;
        }
        int slot = slot(runOf(index));
        Run run = ring[slot];
        return bytesBefore[slot] + run.weightBytes((int) (index - run.firstIndex() + 1));
    }

    /** Returns the number of the run that has an entry, which is packed afterwards. */
    private long runOf(long index) {
        long low = firstRun;
        long high = endRun - 1;
        for (long probe = high; low < high; probe = (low + high + 1) >>> 1) {
            if (ring[slot(probe)].firstIndex() <= index) {
                low = probe;
            } else {
                high = probe - 1;
            }
        }
        if (low == endRun - 1) {
            pack();
        }
        return low;
    }

    Entry get(long index) {
        int slot = slot(runOf(index));
        return ring[slot].get((int) (index - ring[slot].firstIndex()));
    }

    /** Returns the entries of a range, both ends included. */
    Entries get(long from, long to) {
        long first = runOf(from);
        Run[] runs = new Run[(int) (runOf(to) - first + 1)];
        for (int i = 0; i < runs.length; i++) {
            runs[i] = ring[slot(first + i)].between(from, to);
        }
        return Entries.join(runs);
    }

    /** Returns the last index of a range up to which it fits a size, or else {@code from - 1}. */
    long lastWithin(long from, long to, long maxBytes) {
        long before = bytesUpTo(from - 1);
        long fitting = from - 1;
        long highest = to;
        for (long probe = to; fitting < highest; probe = (fitting + highest + 1) >>> 1) {
            if (bytesUpTo(probe) - before <= maxBytes) {
                fitting = probe;
            } else {
                highest = probe - 1;
            }
        }
        return fitting;
    }

    /** Drops the entries up to an index. Beyond the last entry, the log continues after it. */
    void dropUpTo(long index) {
        if (index < firstIndex) {
            return;
        }
        pack();
        startBytes = bytesUpTo(Math.min(index, lastIndex));
        long kept = index >= lastIndex ? endRun : runOf(index + 1);
        while (firstRun < kept) {
            ring[slot(firstRun++)] = null;
        }
        firstIndex = index + 1;
        lastIndex = Math.max(lastIndex, index);
        if (firstRun < endRun) {
            cut(firstRun);
            bytesBefore[slot(firstRun)] = startBytes;
        }
    }

    /** Drops the entries after an index, which may be before the first. */
    void dropAfter(long index) {
        pack();
        endBytes = bytesUpTo(index);
        long end = index < firstIndex ? firstRun : runOf(index) + 1;
        while (endRun > end) {
            ring[slot(--endRun)] = null;
        }
        lastIndex = index;
        firstIndex = Math.min(firstIndex, index + 1);
        if (firstRun < endRun) {
            cut(endRun - 1);
        }
    }

    /** Frees the part of a run that is no longer cached. */
    private void cut(long number) {
        Run run = ring[slot(number)];
        if (run.firstIndex() < firstIndex || run.lastIndex() > lastIndex) {
            ring[slot(number)] = run.between(firstIndex, lastIndex).compact();
        }
    }

    /** Shrinks the ring if it is mostly empty. */
    void shrink() {
        int slots = Math.max(MIN_RING_SIZE, 4 * Integer.highestOneBit((int) (endRun - firstRun)));
        if (slots < ring.length) {
            resize(slots);
        }
    }

    private int slot(long number) {
        return (int) number & (ring.length - 1);
    }

    private void resize(int slots) {
        Run[] old = ring;
        long[] oldBytes = bytesBefore;
        ring = new Run[slots];
        bytesBefore = new long[slots];
        for (long number = firstRun; number < endRun; number++) {
            ring[slot(number)] = old[(int) number & (old.length - 1)];
            bytesBefore[slot(number)] = oldBytes[(int) number & (old.length - 1)];
        }
    }
}
