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
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds all keys and the log time, which is the highest timestamp of any applied command.
 *
 * <p>The first command whose timestamp reaches a key's deadline removes the key before doing
 * anything else. Expiry therefore depends only on the log: all replicas give the same result at the
 * same index, and an expired key never reappears.
 */
final class Keyspace implements ReadView {
    private KeyTable entries = new KeyTable();
    private final TreeSet<Deadline> deadlines = new TreeSet<>();
    private long nowMillis;
    private final Notifier notifier = new Notifier();
    private BiConsumer<String, Key> listener = (event, key) -> notifier.publish(event, key.bytes());
    private long usedBytes;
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

        UndoLog(MemoryLimit limit, long notifierState) {
            this.notifierState = notifierState;
            this.limit = limit;
        }
    }

    private record Deadline(long millis, Key key) implements Comparable<Deadline> {
        @Override
        public int compareTo(Deadline other) {
            int byTime = Long.compare(millis, other.millis);
            return byTime != 0 ? byTime : key.compareTo(other.key);
        }
    }

    /** Returns a copy for a snapshot. Values are immutable and are shared. */
    Keyspace copy() {
        Keyspace copy = new Keyspace();
        copy.entries = entries.copy();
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
        entries = new KeyTable();
        deadlines.clear();
        usedBytes = 0;
        nowMillis = in.readLong();
        for (int left = in.readInt(); left > 0; left--) {
            replace(
                    Key.of(read(in)),
                    new StoredValue(read(in), in.readLong(), format > 1 ? in.readLong() : 0));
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
        while (earliestDeadlineMillis() <= nowMillis) {
            Deadline first = deadlines.first();
            remove(first.key());
            notify("expired", first.key());
        }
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
        if (!replace(key, new StoredValue(stored.value(), stored.deadlineMillis(), revision))) {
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
        while (entries.size() > 0) {
            remove(from(Key.firstAt(0)).iterator().next().getKey());
        }
    }

    /** Sets or removes an entry, and returns whether the key existed. */
    private boolean replace(Key key, @Nullable StoredValue stored) {
        StoredValue old = stored == null ? entries.remove(key) : entries.put(key, stored);
        forgetDeadline(key, old);
        if (stored != null && stored.isVolatile()) {
            // Share the map's instance of the key, so that its bytes are in memory only once.
            Key shared = old == null ? key : entries.intern(key);
            deadlines.add(new Deadline(stored.deadlineMillis(), shared));
        }
        long oldBytes = MemoryLimit.sizeOf(key, old);
        usedBytes += MemoryLimit.sizeOf(key, stored) - oldBytes;
        if (undo != null && !undo.entries.containsKey(key)) {
            undo.entries.put(key, old);
            undo.retainedBytes += oldBytes;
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
        return usedBytes + (undo == null ? 0 : undo.retainedBytes);
    }

    boolean isFull() {
        return limit.isExceededBy(usedBytes);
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

    private void forgetDeadline(Key key, @Nullable StoredValue old) {
        if (old != null && old.isVolatile()) {
            deadlines.remove(new Deadline(old.deadlineMillis(), key));
        }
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
        return deadlines.size();
    }

    /** Returns the earliest deadline, or {@link StoredValue#NEVER} if no key has one. */
    long earliestDeadlineMillis() {
        return deadlines.isEmpty() ? StoredValue.NEVER : deadlines.first().millis();
    }
}
