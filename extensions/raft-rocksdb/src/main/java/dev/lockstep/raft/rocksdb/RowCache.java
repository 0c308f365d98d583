package dev.lockstep.raft.rocksdb;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A bounded hash table of rows on the heap, which any number of databases share. Thread-safe.
 *
 * <p>A lookup in RocksDB takes dozens of cache misses even if all blocks are in memory, and this
 * one takes about three. The rows are kept in a few large arrays, because a map with an object for
 * each would double their size and keep the garbage collector copying them.
 */
final class RowCache {
    static final long MIN_BYTES = Segment.BYTES;

    private final Segment[] segments;
    private final AtomicLong owners = new AtomicLong();

    RowCache(long bytes) {
        segments = new Segment[Math.toIntExact(bytes / Segment.BYTES)];
        Arrays.setAll(segments, unused -> new Segment());
    }

    /** Returns an owner that has no rows yet. The rows of an abandoned one are evicted in time. */
    long newOwner() {
        return owners.incrementAndGet();
    }

    /** Returns a copy of the value, or null if the row is not cached. */
    byte @Nullable [] get(long owner, byte[] key) {
        long hash = hash(owner, key);
        return segment(hash).get(hash, owner, key);
    }

    /** Replaces a row. It is only removed if the value is null, or if it is too large. */
    void put(long owner, byte[] key, byte @Nullable [] value) {
        long hash = hash(owner, key);
        segment(hash).put(hash, owner, key, value);
    }

    private static long hash(long owner, byte[] key) {
        long hash = RowHash.mix(owner) + key.length;
        ByteBuffer bytes = ByteBuffer.wrap(key);
        while (bytes.hasRemaining()) {
            long word = bytes.remaining() >= Long.BYTES ? bytes.getLong() : bytes.get();
            hash = RowHash.mix(hash + word);
        }
        return hash;
    }

    private Segment segment(long hash) {
        return segments[(int) ((hash >>> Integer.SIZE) * segments.length >>> Integer.SIZE)];
    }

    /**
     * A ring of records, in which a new one overwrites the oldest, and its index. A record is the
     * owner, the lengths of the key and the value, and their bytes. A slot of the index holds a
     * record's position and, in its low byte, that of the hash. Positions never repeat, so a slot
     * shows by itself whether its record has been overwritten.
     */
    private static final class Segment {
        /** Below half of G1's smallest region, from which an array would take a whole region. */
        static final int BYTES = 256 << 10;

        /** One slot for each 64 bytes, so the index takes an eighth. */
        private static final int SLOTS = BYTES / 64;

        private static final int BUCKET_SLOTS = 8;
        private static final int RING_BYTES = BYTES - SLOTS * Long.BYTES;

        /** A larger row would evict dozens of others, and costs more to copy than to find. */
        private static final int MAX_RECORD_BYTES = RING_BYTES / 32;

        private static final int KEY_LENGTH = Long.BYTES;
        private static final int VALUE_LENGTH = KEY_LENGTH + Character.BYTES;
        private static final int KEY = VALUE_LENGTH + Character.BYTES;

        private final long[] index = new long[SLOTS];
        private final ByteBuffer ring = ByteBuffer.allocate(RING_BYTES);

        /** The position of the next record. Starts so that an empty slot counts as overwritten. */
        private long end = 2L * RING_BYTES;

        synchronized byte @Nullable [] get(long hash, long owner, byte[] key) {
            int slot = find(hash, owner, key);
            if (slot < 0) {
                return null;
            }
            int record = offset(index[slot]);
            int value = record + KEY + key.length;
            return Arrays.copyOfRange(
                    ring.array(), value, value + ring.getChar(record + VALUE_LENGTH));
        }

        synchronized void put(long hash, long owner, byte[] key, byte @Nullable [] value) {
            int slot = find(hash, owner, key);
            if (slot >= 0) {
                int record = offset(index[slot]);
                if (value != null && value.length <= ring.getChar(record + VALUE_LENGTH)) {
                    writeValue(record, key, value);
                    return;
                }
                index[slot] = 0;
            }
            if (value != null && (long) KEY + key.length + value.length <= MAX_RECORD_BYTES) {
                index[oldestSlot(hash)] = append(owner, key, value) << Byte.SIZE | (hash & 0xff);
            }
        }

        private long append(long owner, byte[] key, byte[] value) {
            int length = KEY + key.length + value.length;
            int rest = (int) (RING_BYTES - end % RING_BYTES);
            long position = length <= rest ? end : end + rest;
            end = position + length;
            int record = (int) (position % RING_BYTES);
            ring.putLong(record, owner).putChar(record + KEY_LENGTH, (char) key.length);
            ring.put(record + KEY, key);
            writeValue(record, key, value);
            return position;
        }

        private void writeValue(int record, byte[] key, byte[] value) {
            ring.putChar(record + VALUE_LENGTH, (char) value.length);
            ring.put(record + KEY + key.length, value);
        }

        private int find(long hash, long owner, byte[] key) {
            int bucket = bucket(hash);
            for (int slot = bucket; slot < bucket + BUCKET_SLOTS; slot++) {
                long entry = index[slot];
                if ((byte) entry == (byte) hash
                        && entry >>> Byte.SIZE >= end - RING_BYTES
                        && holds(offset(entry), owner, key)) {
                    return slot;
                }
            }
            return -1;
        }

        private boolean holds(int record, long owner, byte[] key) {
            int start = record + KEY;
            int keyEnd = start + ring.getChar(record + KEY_LENGTH);
            return ring.getLong(record) == owner
                    && Arrays.equals(ring.array(), start, keyEnd, key, 0, key.length);
        }

        private int oldestSlot(long hash) {
            int bucket = bucket(hash);
            int oldest = bucket;
            for (int slot = bucket + 1; slot < bucket + BUCKET_SLOTS; slot++) {
                oldest = index[slot] < index[oldest] ? slot : oldest;
            }
            return oldest;
        }

        private static int bucket(long hash) {
            return (int) (hash >>> Byte.SIZE) & (SLOTS - BUCKET_SLOTS);
        }

        private static int offset(long entry) {
            return (int) ((entry >>> Byte.SIZE) % RING_BYTES);
        }
    }
}
