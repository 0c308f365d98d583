package dev.lockstep.examples.kv.store;

import dev.lockstep.examples.kv.notification.Notifier;
import dev.lockstep.raft.model.Payload;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds all keys and the log time, which is the highest timestamp of any applied command.
 *
 * <p>The first command whose timestamp reaches a key's deadline removes the key before doing
 * anything else. Expiry therefore depends only on the log: all replicas give the same result at the
 * same index, and an expired key never reappears.
 *
 * <p>Expiry and {@link #clear} leave the same state as removing their keys one by one, but visit
 * only the keys that the {@link RemovalLog} keeps or that a notification names.
 */
final class Keyspace implements ReadView {
    private ExpiringTable entries = new ExpiringTable();
    private long nowMillis;
    private final Notifier notifier = new Notifier();
    private BiConsumer<String, Key> listener = (event, key) -> notifier.publish(event, key.bytes());
    private MemoryLimit limit = MemoryLimit.NONE;
    private RemovalLog removals = new RemovalLog();

    /** Counts changes for WATCH. Stays 0 until {@link #enableRevisions}. */
    private long revision;

    private @Nullable UndoLog undo;

    /** The state before the open transaction, and the events that wait for its commit. */
    private static final class UndoLog {
        final Map<Key, @Nullable StoredValue> entries = new HashMap<>();
        final List<Map.Entry<String, Key>> events = new ArrayList<>();
        final MemoryLimit limit;
        final long notifierState;
        long retainedBytes;

        /** The table that the first flush replaced. Later changes need no undo entries. */
        @Nullable ExpiringTable flushed;

        UndoLog(MemoryLimit limit, long notifierState) {
            this.notifierState = notifierState;
            this.limit = limit;
        }
    }

    /** Returns a copy for a snapshot. Values are immutable and are shared. */
    Keyspace copy() {
        Keyspace copy = new Keyspace();
        copy.entries = entries.copyForSnapshot();
        copy.nowMillis = nowMillis;
        copy.revision = revision;
        copy.limit = limit;
        copy.notifier.restore(notifier.state());
        copy.removals = removals.copy();
        return copy;
    }

    /**
     * Writes u64 log time and u32 key count, then for each entry its key and value (each as u32
     * length and bytes) and u64 deadline. Format 2 adds u64 revision to each entry, and ends with
     * the keyspace's u64 revision, the two u64 of the {@link MemoryLimit} and the {@link
     * RemovalLog}, followed by the u64 {@link Notifier#state}.
     */
    void writeTo(DataOutputStream out, int format) throws IOException {
        out.writeLong(nowMillis);
        out.writeInt(entries.size());
        for (Map.Entry<Key, StoredValue> entry : from(Key.firstAt(0))) {
            write(entry.getKey().bytes(), out);
            write(entry.getValue().value(), out);
            out.writeLong(entry.getValue().deadlineMillis());
            if (format > 1) {
                out.writeLong(entry.getValue().revision());
            }
        }
        if (format > 1) {
            out.writeLong(revision);
            out.writeLong(limit.membersBytes());
            out.writeLong(limit.overrideBytes());
            removals.writeTo(out);
            out.writeLong(notifier.state());
        }
    }

    /** Replaces the contents with the output of {@link #writeTo}. */
    void readFrom(DataInputStream in, int format) throws IOException {
        entries = new ExpiringTable();
        nowMillis = in.readLong();
        for (int left = in.readInt(); left > 0; left--) {
            replace(
                    Key.of(read(in)),
                    new StoredValue(read(in), in.readLong(), format > 1 ? in.readLong() : 0, null));
        }
        revision = format > 1 ? in.readLong() : 0;
        limit = format > 1 ? new MemoryLimit(in.readLong(), in.readLong()) : MemoryLimit.NONE;
        removals = format > 1 ? RemovalLog.read(in) : new RemovalLog();
        notifier.restore(format > 1 ? in.readLong() : 0);
    }

    private static void write(Payload bytes, DataOutputStream out) throws IOException {
        out.writeInt(bytes.size());
        out.write(bytes.toByteArray());
    }

    private static Payload read(DataInputStream in) throws IOException {
        byte[] bytes = new byte[in.readInt()];
        in.readFully(bytes);
        return Payload.wrap(bytes);
    }

    /** Advances log time and removes expired keys. */
    void advanceTo(long millis) {
        nowMillis = Math.max(nowMillis, millis);
        if (earliestDeadlineMillis() > nowMillis) {
            return;
        }
        int sizeBefore = entries.size();
        List<DeadlineIndex.Page> expired = entries.expireThrough(nowMillis);
        int left = sizeBefore - entries.size();
        boolean notifies = notifier.publishes("expired");
        for (DeadlineIndex.Page page : expired) {
            left -= page.deadlines.size();
            if (revision > 0 && left >= RemovalLog.CAPACITY) {
                revision += page.deadlines.size(); // later removals would displace these
            } else if (revision > 0) {
                page.deadlines.forEach(deadline -> removals.add(deadline.key(), ++revision));
            }
            if (notifies) {
                page.deadlines.forEach(deadline -> notify("expired", deadline.key()));
            }
        }
    }

    /** Frees the memory of at most the given number of expired keys. Changes no result. */
    void reclaim(int maxKeys) {
        entries.reclaim(maxKeys);
    }

    int unreclaimedKeys() {
        return entries.unreclaimedKeys();
    }

    /** Stores the value, or removes the key if its deadline has already been reached. */
    void put(Key key, StoredValue stored) {
        if (stored.deadlineMillis() <= nowMillis) {
            // For WATCH, a key that is created and expires at once has changed.
            if (!remove(key) && revision > 0) {
                removals.add(key, ++revision);
            }
            return;
        }
        if (revision > 0) {
            revision++;
        }
        if (!replace(key, stored.withRevision(revision))) {
            notify("new", key);
        }
    }

    boolean remove(Key key) {
        boolean existed = replace(key, null);
        if (existed && revision > 0) {
            removals.add(key, ++revision);
        }
        return existed;
    }

    /** Removes all keys. */
    void clear() {
        if (revision > 0) {
            List<Key> logged = entries.lastKeys(RemovalLog.CAPACITY);
            revision += entries.size() - logged.size();
            logged.forEach(key -> removals.add(key, ++revision));
        }
        if (undo != null && undo.flushed == null) {
            // The original values of the keys that the transaction changed are already counted.
            undo.retainedBytes += entries.usedBytes();
            for (Key changed : undo.entries.keySet()) {
                undo.retainedBytes -= MemoryLimit.sizeOf(changed, entries.get(changed));
            }
            undo.flushed = entries;
        }
        entries = new ExpiringTable();
    }

    /** Sets or removes an entry, and returns whether the key existed. */
    private boolean replace(Key key, @Nullable StoredValue stored) {
        StoredValue old = entries.replace(key, stored);
        // Memory that is kept for a rollback must displace expired entries, as new entries do.
        if (undo != null && undo.flushed != null) {
            undo.flushed.reclaimBytes(MemoryLimit.sizeOf(key, stored));
        } else if (undo != null && !undo.entries.containsKey(key)) {
            long oldBytes = MemoryLimit.sizeOf(key, old);
            undo.entries.put(key, old);
            undo.retainedBytes += oldBytes;
            entries.reclaimBytes(oldBytes);
        }
        return old != null;
    }

    /** Opens a transaction. */
    void begin() {
        undo = new UndoLog(limit, notifier.state());
    }

    /** Ends the open transaction, if any, and reports its events. */
    void commit() {
        UndoLog ended = undo;
        undo = null;
        if (ended != null) {
            ended.events.forEach(event -> notify(event.getKey(), event.getValue()));
        }
    }

    /**
     * Undoes the open transaction, if any. Its removals stay logged; at worst they fail a WATCH.
     */
    void rollBack() {
        UndoLog ended = undo;
        undo = null;
        if (ended != null) {
            if (ended.flushed != null) {
                entries = ended.flushed;
            }
            ended.entries.forEach(this::replace);
            limit = ended.limit;
            notifier.restore(ended.notifierState);
        }
    }

    /** Starts to count changes. All replicas must do so at the same log entry. */
    void enableRevisions() {
        revision = Math.max(revision, 1);
    }

    @Override
    public long revision() {
        return revision;
    }

    RemovalLog removals() {
        return removals;
    }

    /** Estimates the heap that the entries use, including old values kept for a rollback. */
    long usedBytes() {
        return entries.usedBytes() + (undo == null ? 0 : undo.retainedBytes);
    }

    boolean isFull() {
        return limit.isExceededBy(entries.usedBytes());
    }

    MemoryLimit limit() {
        return limit;
    }

    void setLimit(MemoryLimit next) {
        limit = next;
    }

    Notifier notifier() {
        return notifier;
    }

    /** Reports a keyspace event under its Redis name, such as {@code set}. */
    void notify(String event, Key key) {
        if (undo == null) {
            listener.accept(event, key);
        } else {
            undo.events.add(Map.entry(event, key));
        }
    }

    /** Sets the receiver of keyspace events. */
    void onEvent(BiConsumer<String, Key> receiver) {
        listener = receiver;
    }

    @Override
    public @Nullable StoredValue find(Key key) {
        return entries.get(key);
    }

    @Override
    public int size() {
        return entries.size();
    }

    @Override
    public Iterable<Map.Entry<Key, StoredValue>> from(Key first) {
        return entries.from(first);
    }

    @Override
    public long nowMillis() {
        return nowMillis;
    }

    int volatileKeys() {
        return entries.volatileKeys();
    }

    /** Returns the earliest deadline, or {@link StoredValue#NEVER} if no key has one. */
    long earliestDeadlineMillis() {
        return entries.earliestDeadlineMillis();
    }
}
