package dev.lockstep.examples.kv.store;

import dev.lockstep.examples.kv.store.DeadlineIndex.Deadline;
import dev.lockstep.examples.kv.store.DeadlineIndex.Page;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A sorted map whose entries expire.
 *
 * <p>An expired entry vanishes at once from every lookup, count and size, but stays in the {@link
 * KeyTable} until {@link #reclaim} frees it. Reclaiming changes no result, so replicas may do it at
 * different times. A write reclaims as much as it adds, so expired entries never take the heap
 * beyond the memory limit.
 */
final class ExpiringTable {
    private final KeyTable table;
    private final DeadlineIndex deadlines = new DeadlineIndex();

    /** Keys to reclaim. Some may have been written or removed since they expired. */
    private final ArrayDeque<Page> backlog = new ArrayDeque<>();

    private long expiredThroughMillis = KeyTable.NOTHING_EXPIRED;
    private int size;
    private long usedBytes;

    ExpiringTable() {
        this(new KeyTable());
    }

    private ExpiringTable(KeyTable table) {
        this.table = table;
    }

    /** Returns a copy that supports only {@link #size} and {@link #from}. */
    ExpiringTable copyForSnapshot() {
        ExpiringTable copy = new ExpiringTable(table.copy());
        copy.expiredThroughMillis = expiredThroughMillis;
        copy.size = size;
        return copy;
    }

    @Nullable StoredValue get(Key key) {
        return unlessExpired(table.get(key));
    }

    /** Sets an entry, or removes it if the value is null, and returns the previous value. */
    @Nullable StoredValue replace(Key key, @Nullable StoredValue stored) {
        StoredValue replaced = stored == null ? table.remove(key) : table.put(key, stored);
        StoredValue old = unlessExpired(replaced);
        long oldBytes = MemoryLimit.sizeOf(key, old);
        long newBytes = MemoryLimit.sizeOf(key, stored);
        // Share the table's instance of the key, so that its bytes are in memory only once.
        Key shared = replaced == null ? key : null;
        if (old != null && old.isVolatile()) {
            shared = deadlines.remove(new Deadline(old.deadlineMillis(), key, (int) oldBytes));
        }
        if (stored != null && stored.isVolatile()) {
            shared = shared == null ? table.intern(key) : shared;
            deadlines.add(new Deadline(stored.deadlineMillis(), shared, (int) newBytes));
        }
        size += (stored == null ? 0 : 1) - (old == null ? 0 : 1);
        usedBytes += newBytes - oldBytes;
        reclaimBytes(newBytes - oldBytes);
        return old;
    }

    /** Expires the entries that are due, and returns them in order, valid until the next change. */
    List<Page> expireThrough(long millis) {
        List<Page> due = deadlines.removeThrough(millis);
        expiredThroughMillis = millis;
        for (Page page : due) {
            size -= page.deadlines.size();
            usedBytes -= page.bytes;
            backlog.add(page);
        }
        return due;
    }

    /** Frees at most the given number of expired entries. */
    void reclaim(int maxKeys) {
        for (int i = 0; i < maxKeys && !backlog.isEmpty(); i++) {
            reclaimOne();
        }
    }

    /** Frees expired entries of at least the given total size, or else all of them. */
    void reclaimBytes(long bytes) {
        long owedBytes = bytes;
        while (owedBytes > 0 && !backlog.isEmpty()) {
            owedBytes -= reclaimOne();
        }
    }

    private int reclaimOne() {
        List<Deadline> page = backlog.getFirst().deadlines;
        Deadline deadline = page.remove(page.size() - 1);
        if (page.isEmpty()) {
            backlog.removeFirst();
        }
        if (get(deadline.key()) == null) {
            table.remove(deadline.key());
        }
        return deadline.bytes();
    }

    /** Returns the number of expired entries that still take memory. */
    int unreclaimedKeys() {
        return table.size() - size;
    }

    Iterable<Map.Entry<Key, StoredValue>> from(Key first) {
        return table.from(first, hiddenThroughMillis());
    }

    /** Returns the last keys in key order, at most {@code count}. */
    List<Key> lastKeys(int count) {
        return table.lastKeys(Math.min(count, size), hiddenThroughMillis());
    }

    int size() {
        return size;
    }

    long usedBytes() {
        return usedBytes;
    }

    int volatileKeys() {
        return deadlines.size();
    }

    long earliestDeadlineMillis() {
        return deadlines.earliestMillis();
    }

    private long hiddenThroughMillis() {
        return unreclaimedKeys() == 0 ? KeyTable.NOTHING_EXPIRED : expiredThroughMillis;
    }

    private @Nullable StoredValue unlessExpired(@Nullable StoredValue stored) {
        return stored == null || stored.deadlineMillis() <= expiredThroughMillis ? null : stored;
    }
}
