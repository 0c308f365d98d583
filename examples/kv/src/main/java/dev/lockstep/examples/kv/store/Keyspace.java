package dev.lockstep.examples.kv.store;

import dev.lockstep.raft.model.Payload;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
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
    private final TreeMap<Key, StoredValue> entries = new TreeMap<>();
    private final TreeSet<Deadline> deadlines = new TreeSet<>();
    private long nowMillis;
    private BiConsumer<String, Key> listener = (event, key) -> {};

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
        copy.entries.putAll(entries); // linear time, because the source is sorted
        copy.nowMillis = nowMillis;
        return copy;
    }

    /**
     * Writes u64 log time and u32 key count, then for each entry its key and value (each as u32
     * length and bytes) and u64 deadline.
     */
    void writeTo(DataOutputStream out) throws IOException {
        out.writeLong(nowMillis);
        out.writeInt(entries.size());
        for (Map.Entry<Key, StoredValue> entry : entries.entrySet()) {
            write(entry.getKey().bytes(), out);
            write(entry.getValue().value(), out);
            out.writeLong(entry.getValue().deadlineMillis());
        }
    }

    /** Replaces the contents with the output of {@link #writeTo}. */
    void readFrom(DataInputStream in) throws IOException {
        entries.clear();
        deadlines.clear();
        nowMillis = in.readLong();
        for (int left = in.readInt(); left > 0; left--) {
            put(Key.of(read(in)), new StoredValue(read(in), in.readLong()));
        }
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
            deadlines.remove(first);
            entries.remove(first.key());
            notify("expired", first.key());
        }
    }

    /** Stores the value, or removes the key if its deadline has already been reached. */
    void put(Key key, StoredValue stored) {
        if (stored.deadlineMillis() <= nowMillis) {
            remove(key);
            return;
        }
        forgetDeadline(key, entries.put(key, stored));
        if (stored.isVolatile()) {
            deadlines.add(new Deadline(stored.deadlineMillis(), key));
        }
    }

    boolean remove(Key key) {
        StoredValue old = entries.remove(key);
        forgetDeadline(key, old);
        return old != null;
    }

    /** Removes all keys. */
    void clear() {
        entries.clear();
        deadlines.clear();
    }

    /** Reports a keyspace event under its Redis name, such as {@code set}. */
    void notify(String event, Key key) {
        listener.accept(event, key);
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
    public NavigableMap<Key, StoredValue> from(long hash) {
        return Collections.unmodifiableNavigableMap(entries.tailMap(Key.firstAt(hash), true));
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
