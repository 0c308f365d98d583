package dev.lockstep.raft.rocksdb;

import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A bounded hash table of rows in native memory, which any number of databases share. Thread-safe.
 *
 * <p>A lookup in RocksDB takes dozens of cache misses even if all blocks are in memory, and this
 * one takes about three.
 *
 * <p>The table starts as one segment. A segment that is about to overwrite many rows gives half of
 * its hashes to a new one, so rows that are soon deleted, as in a queue, take no further memory. A
 * call that has waited for the old segment meanwhile goes on to the new one.
 */
final class RowCache implements AutoCloseable {
    static final int SEGMENT_BYTES = 256 << 10;

    /** Keeps the table of segments within 4 MiB of heap. */
    static final long MAX_BYTES = 256L << 30;

    /** One slot for each 64 bytes, so the index takes an eighth of a segment. */
    private static final int SLOTS = SEGMENT_BYTES / 64;

    private static final int BUCKET_SLOTS = 8;
    private static final int RING_BYTES = SEGMENT_BYTES - SLOTS * Long.BYTES;

    /** A larger row would evict dozens of others, and costs more to copy than to find. */
    private static final int MAX_RECORD_BYTES = RING_BYTES / 32;

    // The offsets in a record, which starts with its owner and ends with its value.
    private static final int KEY_LENGTH = Integer.BYTES;
    private static final int VALUE_LENGTH = KEY_LENGTH + Character.BYTES;
    private static final int VALUE_CAPACITY = VALUE_LENGTH + Character.BYTES;
    private static final int KEY = VALUE_CAPACITY + Character.BYTES;

    private final Arena arena = Arena.ofShared();
    private final AtomicInteger owners = new AtomicInteger();
    private final AtomicInteger allocated = new AtomicInteger();

    /** The segment for each equal share of the hashes. */
    private final AtomicReferenceArray<Segment> shares;

    /** Creates a cache of at least one segment. */
    RowCache(long bytes) {
        shares = new AtomicReferenceArray<>(Math.toIntExact(bytes / SEGMENT_BYTES));
        new Segment(0, shares.length()).publish();
    }

    /** Returns an owner that has no rows yet. The rows of an abandoned one are evicted in time. */
    int newOwner() {
        return owners.incrementAndGet();
    }

    long usedBytes() {
        return (long) allocated.get() * SEGMENT_BYTES;
    }

    /** Returns a copy of the value, or null if the row is not cached. */
    byte @Nullable [] get(int owner, byte[] key) {
        long hash = hash(owner, key);
        return segment(hash).get(hash, owner, key);
    }

    /** Adds a row that is not cached, unless it is too large. */
    void add(int owner, byte[] key, byte[] value) {
        long hash = hash(owner, key);
        segment(hash).add(hash, owner, key, value);
    }

    /** Replaces a row if it is cached. It is removed if the value is null or too large. */
    void update(int owner, byte[] key, byte @Nullable [] value) {
        long hash = hash(owner, key);
        segment(hash).update(hash, owner, key, value);
    }

    /** Frees the memory. Any later use throws {@link IllegalStateException}. */
    @Override
    public void close() {
        arena.close();
    }

    private static long hash(int owner, byte[] key) {
        long hash = RowHash.mix(owner) + key.length;
        ByteBuffer bytes = ByteBuffer.wrap(key);
        while (bytes.hasRemaining()) {
            long word = bytes.remaining() >= Long.BYTES ? bytes.getLong() : bytes.get();
            hash = RowHash.mix(hash + word);
        }
        return hash;
    }

    private Segment segment(long hash) {
        return shares.get(share(hash));
    }

    private int share(long hash) {
        return (int) ((hash >>> Integer.SIZE) * shares.length() >>> Integer.SIZE);
    }

    /** A copy of a row that moves. */
    private record Moved(int owner, Row<byte[], byte[]> row) {}

    /**
     * A ring of records, in which a new one overwrites the oldest, and its index. A slot of the
     * index holds a record's position and, in its low byte, that of the hash. Positions never
     * repeat, so a slot shows by itself whether its record has been overwritten.
     */
    private final class Segment {
        private final ByteBuffer index = allocate(SLOTS * Long.BYTES);
        private final ByteBuffer ring = allocate(RING_BYTES);
        private final int firstShare;
        private int endShare;

        /** The position of the next record. Starts so that an empty slot counts as overwritten. */
        private long end = 2L * RING_BYTES;

        Segment(int firstShare, int endShare) {
            this.firstShare = firstShare;
            this.endShare = endShare;
        }

        synchronized void publish() {
            allocated.incrementAndGet();
            for (int share = firstShare; share < endShare; share++) {
                shares.set(share, this);
            }
        }

        private ByteBuffer allocate(int bytes) {
            return arena.allocate(bytes, (long) BUCKET_SLOTS * Long.BYTES)
                    .asByteBuffer()
                    .order(ByteOrder.nativeOrder());
        }

        synchronized byte @Nullable [] get(long hash, int owner, byte[] key) {
            if (share(hash) >= endShare) {
                return segment(hash).get(hash, owner, key);
            }
            int slot = find(hash, owner, key);
            return slot < 0 ? null : valueAt(offset(entry(slot)), key.length);
        }

        private byte[] valueAt(int record, int keyLength) {
            byte[] value = new byte[ring.getChar(record + VALUE_LENGTH)];
            ring.get(record + KEY + keyLength, value);
            return value;
        }

        synchronized void update(long hash, int owner, byte[] key, byte @Nullable [] value) {
            if (share(hash) >= endShare) {
                segment(hash).update(hash, owner, key, value);
                return;
            }
            int slot = find(hash, owner, key);
            if (slot < 0) {
                return;
            }
            int record = offset(entry(slot));
            if (value != null && value.length <= ring.getChar(record + VALUE_CAPACITY)) {
                writeValue(record, key, value);
                return;
            }
            index.putLong(slot * Long.BYTES, 0);
            if (value != null) {
                add(hash, owner, key, value);
            }
        }

        synchronized void add(long hash, int owner, byte[] key, byte[] value) {
            if ((long) KEY + key.length + value.length > MAX_RECORD_BYTES) {
                return;
            }
            if (endShare - firstShare > 1 && !fits(key, value) && liveBytes() > RING_BYTES / 4) {
                split();
            }
            if (share(hash) >= endShare) {
                segment(hash).add(hash, owner, key, value);
            } else {
                append(hash, owner, key, value);
            }
        }

        private boolean fits(byte[] key, byte[] value) {
            return KEY + key.length + value.length < restOfRing();
        }

        private long restOfRing() {
            return RING_BYTES - end % RING_BYTES;
        }

        private void append(long hash, int owner, byte[] key, byte[] value) {
            end += fits(key, value) ? 0 : restOfRing();
            int record = (int) (end % RING_BYTES);
            ring.putInt(record, owner)
                    .putChar(record + KEY_LENGTH, (char) key.length)
                    .putChar(record + VALUE_CAPACITY, (char) value.length)
                    .put(record + KEY, key);
            writeValue(record, key, value);
            index.putLong(oldestSlot(hash) * Long.BYTES, end << Byte.SIZE | (hash & 0xff));
            end += KEY + key.length + value.length;
        }

        private void split() {
            Segment upper = new Segment((firstShare + endShare) / 2, endShare);
            List<Moved> rows = new ArrayList<>();
            for (int slot = 0; slot < SLOTS; slot++) {
                if (isLive(entry(slot))) {
                    int record = offset(entry(slot));
                    byte[] key = new byte[ring.getChar(record + KEY_LENGTH)];
                    ring.get(record + KEY, key);
                    rows.add(
                            new Moved(
                                    ring.getInt(record),
                                    new Row<>(key, valueAt(record, key.length))));
                }
            }
            end += restOfRing() + RING_BYTES; // all records now count as overwritten
            for (Moved each : rows) {
                long hash = hash(each.owner(), each.row().key());
                Segment target = share(hash) < upper.firstShare ? this : upper;
                target.append(hash, each.owner(), each.row().key(), each.row().value());
            }
            upper.publish();
            endShare = upper.firstShare;
        }

        /** Counts a short row by its share of the index, which fills first. */
        private int liveBytes() {
            int bytes = 0;
            for (int slot = 0; slot < SLOTS; slot++) {
                if (isLive(entry(slot))) {
                    int record = offset(entry(slot));
                    int length =
                            KEY
                                    + ring.getChar(record + KEY_LENGTH)
                                    + ring.getChar(record + VALUE_CAPACITY);
                    bytes += Math.max(length, RING_BYTES / SLOTS);
                }
            }
            return bytes;
        }

        private void writeValue(int record, byte[] key, byte[] value) {
            ring.putChar(record + VALUE_LENGTH, (char) value.length);
            ring.put(record + KEY + key.length, value);
        }

        private int find(long hash, int owner, byte[] key) {
            int bucket = bucket(hash);
            for (int slot = bucket; slot < bucket + BUCKET_SLOTS; slot++) {
                long entry = entry(slot);
                if ((byte) entry == (byte) hash
                        && isLive(entry)
                        && holds(offset(entry), owner, key)) {
                    return slot;
                }
            }
            return -1;
        }

        private boolean holds(int record, int owner, byte[] key) {
            return ring.getInt(record) == owner
                    && ring.slice(record + KEY, ring.getChar(record + KEY_LENGTH))
                            .equals(ByteBuffer.wrap(key));
        }

        private int oldestSlot(long hash) {
            int bucket = bucket(hash);
            int oldest = bucket;
            for (int slot = bucket + 1; slot < bucket + BUCKET_SLOTS; slot++) {
                oldest = entry(slot) < entry(oldest) ? slot : oldest;
            }
            return oldest;
        }

        private long entry(int slot) {
            return index.getLong(slot * Long.BYTES);
        }

        private boolean isLive(long entry) {
            return entry >>> Byte.SIZE >= end - RING_BYTES;
        }

        private static int bucket(long hash) {
            return (int) (hash >>> Byte.SIZE) & (SLOTS - BUCKET_SLOTS);
        }

        private static int offset(long entry) {
            return (int) ((entry >>> Byte.SIZE) % RING_BYTES);
        }
    }
}
