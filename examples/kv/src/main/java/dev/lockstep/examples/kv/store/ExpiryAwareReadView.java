package dev.lockstep.examples.kv.store;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The keyspace as seen by a query, which has no log timestamp of its own.
 *
 * <p>The keyspace is correct as of the last command, and an idle cluster applies none, so an
 * expired key would stay visible forever. The reader therefore supplies its estimate of log time.
 * If time could change the result (a key has expired by that estimate, or the result is a time to
 * live), {@link #needsLog} becomes true. The read must then be repeated through the log, where the
 * leader's timestamp decides for all replicas. The view then appears empty, to save a useless scan.
 *
 * <p>The estimate has no other effect. A wrong one costs a log entry, or keeps a key visible until
 * log time advances; it never gives two readers inconsistent results.
 */
final class ExpiryAwareReadView implements ReadView {
    private final Keyspace space;
    private final long readerMillis;
    private boolean needsLog;

    ExpiryAwareReadView(Keyspace space, long readerMillis) {
        this.space = space;
        this.readerMillis = readerMillis;
    }

    boolean needsLog() {
        return needsLog;
    }

    @Override
    public long revision() {
        needsLog |= space.revision() == 0; // the first version-2 entry starts the count
        return space.revision();
    }

    @Override
    public @Nullable StoredValue find(Key key) {
        StoredValue found = space.find(key);
        needsLog |= found != null && found.deadlineMillis() <= readerMillis;
        return found;
    }

    @Override
    public int size() {
        needsLog |= space.earliestDeadlineMillis() <= readerMillis;
        return needsLog ? 0 : space.size();
    }

    @Override
    public Iterable<Map.Entry<Key, StoredValue>> from(Key first) {
        needsLog |= space.earliestDeadlineMillis() <= readerMillis;
        return needsLog ? List.of() : space.from(first);
    }

    @Override
    public long nowMillis() {
        needsLog = true;
        return space.nowMillis();
    }
}
