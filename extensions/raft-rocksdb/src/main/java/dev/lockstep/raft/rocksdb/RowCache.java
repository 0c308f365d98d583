package dev.lockstep.raft.rocksdb;

import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A bounded hash table of rows, which any number of databases share. Thread-safe.
 *
 * <p>A lookup in RocksDB takes dozens of cache misses even if all blocks are in memory, and this
 * one takes about three. The rows are kept in a few large buffers, because a map with an object for
 * each would double their size and keep the garbage collector copying them.
 */
final class RowCache {
    static final long MIN_BYTES = Segment.BYTES;

    private final Segment[] segments;
    private final AtomicLong owners = new AtomicLong();

    private RowCache(long bytes, IntFunction<ByteBuffer> allocator, boolean mayPause) {
        segments = new Segment[Math.toIntExact(bytes / Segment.BYTES)];
        Arrays.setAll(segments, unused -> new Segment(allocator.apply(Segment.BYTES), mayPause));
    }

    static RowCache onHeap(long bytes) {
        return new RowCache(bytes, ByteBuffer::allocate, false);
    }

    /**
     * Creates a cache in native memory, which must not be used once the arena is closed. It pauses
     * while its rows are hardly read again, because filling it would only slow such a store.
     */
    static RowCache in(Arena arena, long bytes) {
        return new RowCache(bytes, size -> arena.allocate(size, Long.BYTES).asByteBuffer(), true);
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

        /** A hit saves the cost of about 8 records, and a lap from empty has half the hits. */
        private static final int MAX_RECORDS_PER_HIT = 16;

        private static final int PAUSED_CALLS_PER_RECORD = 8;

        private static final int KEY_LENGTH = Long.BYTES;
        private static final int VALUE_LENGTH = KEY_LENGTH + Character.BYTES;
        private static final int KEY = VALUE_LENGTH + Character.BYTES;

        private final LongBuffer index;
        private final ByteBuffer ring;
        private final boolean mayPause;

        /** The position of the next record. Starts so that an empty slot counts as overwritten. */
        private long end = 2L * RING_BYTES;

        // The current lap of the ring.
        private long lapStart = end;
        private long records;
        private long hits;

        /** The calls that are left to ignore. The segment is empty meanwhile. */
        private long pausedCalls;

        Segment(ByteBuffer zeros, boolean mayPause) {
            this.mayPause = mayPause;
            ring = zeros.slice(0, RING_BYTES);
            index = zeros.position(RING_BYTES).order(ByteOrder.nativeOrder()).asLongBuffer();
        }

        synchronized byte @Nullable [] get(long hash, long owner, byte[] key) {
            int slot = isPaused() ? -1 : find(hash, owner, key);
            if (slot < 0) {
                return null;
            }
            hits++;
            int record = offset(index.get(slot));
            byte[] value = new byte[ring.getChar(record + VALUE_LENGTH)];
            ring.get(record + KEY + key.length, value);
            return value;
        }

        synchronized void put(long hash, long owner, byte[] key, byte @Nullable [] value) {
            if (isPaused()) {
                return;
            }
            int slot = find(hash, owner, key);
            if (slot >= 0) {
                int record = offset(index.get(slot));
                if (value != null && value.length <= ring.getChar(record + VALUE_LENGTH)) {
                    writeValue(record, key, value);
                    return;
                }
                index.put(slot, 0);
            }
            if (value != null && (long) KEY + key.length + value.length <= MAX_RECORD_BYTES) {
                index.put(oldestSlot(hash), append(owner, key, value) << Byte.SIZE | (hash & 0xff));
                records++;
                if (end - lapStart >= RING_BYTES) {
                    endLap();
                }
            }
        }

        /** Counts a call towards the end of a pause. */
        private boolean isPaused() {
            return pausedCalls > 0 && pausedCalls-- > 0;
        }

        private void endLap() {
            if (mayPause && hits * MAX_RECORDS_PER_HIT < records) {
                pausedCalls = records * PAUSED_CALLS_PER_RECORD;
                end += RING_BYTES; // forgets the rows, whose updates the pause will miss
            }
            lapStart = end;
            records = 0;
            hits = 0;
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
                long entry = index.get(slot);
                if ((byte) entry == (byte) hash
                        && entry >>> Byte.SIZE >= end - RING_BYTES
                        && holds(offset(entry), owner, key)) {
                    return slot;
                }
            }
            return -1;
        }

        private boolean holds(int record, long owner, byte[] key) {
            return ring.getLong(record) == owner
                    && ring.slice(record + KEY, ring.getChar(record + KEY_LENGTH))
                            .equals(ByteBuffer.wrap(key));
        }

        private int oldestSlot(long hash) {
            int bucket = bucket(hash);
            int oldest = bucket;
            for (int slot = bucket + 1; slot < bucket + BUCKET_SLOTS; slot++) {
                oldest = index.get(slot) < index.get(oldest) ? slot : oldest;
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
