package dev.lockstep.raft.coordination.state;

import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Holds the current keys of all maps. A revision is a log index, so neither a deleted key nor an
 * empty map needs any state to keep revisions rising.
 */
final class MapTable implements Structure {
    private static final int PAGE_BYTES = 256 * 1024;

    // The objects of a map, a key and a key's binding to a lease, without their strings and value.
    private static final int MAP_BYTES = 160;
    private static final int KEY_BYTES = 136;
    private static final int BINDING_BYTES = 64;

    private final AtomicLong heapBytes = new AtomicLong();
    private final Map<String, Keys> maps = new ConcurrentSkipListMap<>();

    /** Sorted, so that a restored replica publishes a lease's deletes in the same order. */
    private final TreeSet<Binding> bindings =
            new TreeSet<>(
                    Comparator.comparingLong(Binding::lease)
                            .thenComparing(Binding::map)
                            .thenComparing(Binding::key));

    private record Binding(long lease, String map, String key) {}

    private static final class Keys {
        final NavigableMap<String, KeyValue> entries = new ConcurrentSkipListMap<>();
        long revision;
    }

    @Override
    public QuotaPool pool() {
        return QuotaPool.DATA;
    }

    @Override
    public long heapBytes() {
        return heapBytes.get();
    }

    @Override
    public Operation decode(DataInputStream in) throws IOException {
        if (in.readByte() != MapFormat.COMMIT) {
            throw new IllegalArgumentException("unknown map command");
        }
        String map = MapFormat.checkName(in.readUTF());
        Transaction transaction = MapFormat.readTransaction(in);
        return Operation.growing(
                () -> growth(map, transaction), context -> commit(map, transaction, context));
    }

    /** Deletes pay for puts. A branch writes each key at most once. */
    private long growth(String map, Transaction transaction) {
        long growth = 0;
        for (Write write :
                succeeds(map, transaction) ? transaction.onSuccess() : transaction.onFailure()) {
            if (write instanceof Write.Put put) {
                growth += bytesOf(map, put.key(), put.value(), put.lease());
            }
            growth -= bytesOf(map, get(map, write.key()));
        }
        return growth > 0 && !maps.containsKey(map) ? growth + bytesOf(map) : growth;
    }

    private static long bytesOf(String map) {
        return MAP_BYTES + QuotaPool.heapBytes(map);
    }

    private static long bytesOf(String map, @Nullable KeyValue entry) {
        return entry == null ? 0 : bytesOf(map, entry.key(), entry.value(), entry.lease());
    }

    private static long bytesOf(String map, String key, Payload value, long lease) {
        long bindingBytes = lease == 0 ? 0 : BINDING_BYTES + QuotaPool.heapBytes(map);
        return KEY_BYTES + QuotaPool.heapBytes(key) + value.size() + bindingBytes;
    }

    private boolean succeeds(String map, Transaction transaction) {
        return transaction.conditions().stream().allMatch(c -> holds(c, get(map, c.key())));
    }

    private Payload commit(String map, Transaction transaction, Context context) {
        boolean succeeded = succeeds(map, transaction);
        List<Write> writes = succeeded ? transaction.onSuccess() : transaction.onFailure();
        for (Write write : writes) {
            if (write instanceof Write.Put put
                    && put.lease() != 0
                    && !context.leaseExists(put.lease())) {
                return MapFormat.outcome(MapFormat.NO_LEASE, put.lease());
            }
        }
        writes.forEach(write -> write(map, write, context));
        return MapFormat.outcome(
                succeeded ? MapFormat.SUCCEEDED : MapFormat.FAILED,
                context.command().position().index());
    }

    private static boolean holds(Compare condition, @Nullable KeyValue entry) {
        if (condition instanceof Compare.Revision expected) {
            return expected.modRevision() == (entry == null ? 0 : entry.modRevision());
        }
        if (condition instanceof Compare.Value expected) {
            return entry != null && entry.value().equals(expected.value());
        }
        return entry != null;
    }

    private @Nullable KeyValue get(String map, String key) {
        Keys keys = maps.get(map);
        return keys == null ? null : keys.entries.get(key);
    }

    private void write(String map, Write write, Context context) {
        String key = write.key();
        long revision = context.command().position().index();
        Keys keys = maps.get(map);
        if (keys == null) {
            keys = new Keys();
            maps.put(map, keys);
            heapBytes.addAndGet(bytesOf(map));
        }
        KeyValue before = keys.entries.get(key);
        if (before != null) {
            key = before.key(); // the index keeps this instance
            heapBytes.addAndGet(-bytesOf(map, before));
            bindings.remove(new Binding(before.lease(), map, key));
        }
        KeyValue after = null;
        if (write instanceof Write.Put put) {
            long created = before == null ? revision : before.createRevision();
            after = new KeyValue(key, put.value(), created, revision, put.lease());
            insert(map, keys, after);
        } else {
            keys.entries.remove(key);
        }
        if (before != null || after != null) {
            keys.revision = revision;
            context.events().publish(MapFormat.topic(map, key), MapFormat.encode(after));
        }
        if (keys.entries.isEmpty()) {
            maps.remove(map);
            heapBytes.addAndGet(-bytesOf(map));
        }
    }

    private void insert(String map, Keys keys, KeyValue entry) {
        keys.entries.put(entry.key(), entry);
        heapBytes.addAndGet(bytesOf(map, entry));
        if (entry.lease() != 0) {
            bindings.add(new Binding(entry.lease(), map, entry.key()));
        }
    }

    @Override
    public void leaseEnded(long lease, Context context) {
        Binding first = new Binding(lease, "", "");
        for (Binding next = bindings.higher(first);
                next != null && next.lease() == lease;
                next = bindings.higher(next)) {
            write(next.map(), Write.delete(next.key()), context);
        }
    }

    @Override
    public Payload query(DataInputStream in) throws IOException {
        return switch (in.readByte()) {
            case MapFormat.GET -> MapFormat.encode(get(in.readUTF(), in.readUTF()));
            case MapFormat.PAGE -> page(in.readUTF(), in.readUTF(), in.readUTF(), in.readInt());
            default -> throw new IllegalArgumentException("unknown map query");
        };
    }

    private Payload page(String map, String prefix, String afterKey, int limit) {
        Keys keys = maps.getOrDefault(map, new Keys());
        Map<String, KeyValue> tail =
                afterKey.compareTo(prefix) < 0
                        ? keys.entries.tailMap(prefix, true)
                        : keys.entries.tailMap(afterKey, false);
        return Wire.encode(
                out -> {
                    int count = 0;
                    boolean more = false;
                    for (KeyValue entry : tail.values()) {
                        boolean matches = entry.key().startsWith(prefix);
                        if (!matches || count >= limit || out.size() >= PAGE_BYTES) {
                            more = matches;
                            break;
                        }
                        out.writeBoolean(true);
                        out.writeUTF(entry.key());
                        MapFormat.writeEntry(out, entry);
                        count++;
                    }
                    out.writeBoolean(false);
                    out.writeBoolean(more);
                    out.writeLong(keys.revision);
                });
    }

    @Override
    public SnapshotSource snapshot() {
        record Copy(String name, long revision, List<KeyValue> entries) {}
        List<Copy> copies = new ArrayList<>();
        maps.forEach(
                (name, keys) ->
                        copies.add(
                                new Copy(name, keys.revision, List.copyOf(keys.entries.values()))));
        return out -> {
            out.writeInt(copies.size());
            for (Copy copy : copies) {
                out.writeUTF(copy.name());
                out.writeLong(copy.revision());
                out.writeInt(copy.entries().size());
                for (KeyValue entry : copy.entries()) {
                    out.writeUTF(entry.key());
                    MapFormat.writeEntry(out, entry);
                }
            }
        };
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        maps.clear();
        bindings.clear();
        heapBytes.set(0);
        for (int mapsLeft = in.readInt(); mapsLeft > 0; mapsLeft--) {
            String name = in.readUTF();
            Keys keys = new Keys();
            keys.revision = in.readLong();
            for (int left = in.readInt(); left > 0; left--) {
                insert(name, keys, MapFormat.readEntry(in, in.readUTF()));
            }
            maps.put(name, keys);
            heapBytes.addAndGet(bytesOf(name));
        }
    }
}
