package dev.lockstep.raft.storage.format;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.storage.io.Buffers;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A buffer of whole blocks. A block is one sector, which a disk writes atomically:
 *
 * <pre>
 *   0  u64  generation of the segment's present use
 *   8  u32  CRC-32C over all 512 bytes, taken while this field holds the block's number in the file
 *  12  u32  bit 31: a batch begins here; bits 0 to 30: how many blocks of the batch follow
 *  16       496 bytes of data
 * </pre>
 *
 * The checksum covers the generation and the block number. This distinguishes an intact block from
 * one that is unwritten, left over from an earlier use of the file, misdirected or corrupt.
 */
public final class Blocks {
    public static final int BYTES = 512;
    public static final int HEADER_BYTES = 16;
    public static final int DATA_BYTES = BYTES - HEADER_BYTES;

    private static final int CHECKSUM_AT = 8;
    private static final int ORDER_AT = 12;
    private static final int FIRST = 1 << 31;

    /** Replaces the generation in a marked block. The rest of the block is zero. */
    private static final long MARK = 0xffL << 56;

    private static final ByteBuffer ZEROS = ByteBuffer.allocate(BYTES).asReadOnlyBuffer();

    public enum State {
        /** Not written in this generation: all zeros, or valid with another generation. */
        BLANK,
        /**
         * Blank except for the {@link #mark}, which stays until the rest of a torn batch is erased,
         * or longer if the disk failed at that point.
         */
        MARKED,
        /** Written in this generation and unchanged. */
        INTACT,
        /** Changed after it was written. A crash cannot cause this, as sector writes are atomic. */
        CORRUPT
    }

    private final ByteBuffer bytes;
    private final ByteBuffer window;
    private final CRC32C crc = new CRC32C();

    /** The states cached by {@link #classify}, valid for the arguments in the next three fields. */
    private State[] cachedStates = {};

    private int cachedCount;
    private long cachedGeneration;
    private int cachedFrom;

    /**
     * @param bytes whole blocks, from position 0 to its capacity
     */
    public Blocks(ByteBuffer bytes) {
        this.bytes = bytes;
        this.window = bytes.duplicate();
    }

    /** Allocates blocks, in direct memory if its limit allows. */
    public static Blocks direct(int count) {
        return new Blocks(Buffers.allocate(count * BYTES));
    }

    /** Returns the capacity in blocks. */
    public int count() {
        return bytes.capacity() / BYTES;
    }

    /** Returns a view of the first {@code count} blocks for I/O, and drops the cached states. */
    public ByteBuffer first(int count) {
        cachedCount = 0;
        return bytes.duplicate().clear().limit(count * BYTES);
    }

    /** Returns the number of blocks needed for {@code dataBytes}. */
    public static int needed(int dataBytes) {
        return (dataBytes + DATA_BYTES - 1) / DATA_BYTES;
    }

    /** Converts an offset in a segment's data bytes, counted from block 0, to a file offset. */
    public static long fileOffset(long dataAt) {
        return dataAt / DATA_BYTES * BYTES + HEADER_BYTES + dataAt % DATA_BYTES;
    }

    public void put(int dataAt, ByteBuffer source) {
        int at = dataAt;
        while (source.hasRemaining()) {
            int part = Math.min(source.remaining(), DATA_BYTES - at % DATA_BYTES);
            bytes.put(bufferOffset(at), source, source.position(), part);
            source.position(source.position() + part);
            at += part;
        }
    }

    public void put(int dataAt, Payload source) {
        int at = dataAt;
        for (int from = 0; from < source.size(); ) {
            int part = Math.min(source.size() - from, DATA_BYTES - at % DATA_BYTES);
            source.writeTo(bytes, bufferOffset(at), from, part);
            from += part;
            at += part;
        }
    }

    public void putZeros(int dataAt, int dataUntil) {
        for (int at = dataAt; at < dataUntil; ) {
            int part = Math.min(dataUntil - at, DATA_BYTES - at % DATA_BYTES);
            bytes.put(bufferOffset(at), ZEROS, 0, part);
            at += part;
        }
    }

    public void get(int dataAt, byte[] target, int from, int length) {
        int at = dataAt;
        for (int done = 0; done < length; ) {
            int part = Math.min(length - done, DATA_BYTES - at % DATA_BYTES);
            bytes.get(bufferOffset(at), target, from + done, part);
            done += part;
            at += part;
        }
    }

    /**
     * Writes the header of a block whose data is complete.
     *
     * @param at the block's index in this buffer
     * @param number its number in the file
     * @param following the number of blocks after it in its batch
     */
    public void seal(int at, long generation, int number, int following, boolean first) {
        int offset = at * BYTES;
        bytes.putLong(offset, generation);
        bytes.putInt(offset + CHECKSUM_AT, number);
        bytes.putInt(offset + ORDER_AT, first ? following | FIRST : following);
        bytes.putInt(offset + CHECKSUM_AT, checksum(offset));
    }

    /**
     * Computes and caches the {@link #state} of the first {@code count} blocks.
     *
     * @param from the first block's number in the file
     */
    public void classify(int count, long generation, int from) {
        if (cachedStates.length < count) {
            cachedStates = new State[count()];
        }
        for (int i = 0; i < count; i++) {
            cachedStates[i] = find(i, generation, from + i);
        }
        cachedCount = count;
        cachedGeneration = generation;
        cachedFrom = from;
    }

    /**
     * @param at the block's index in this buffer
     * @param number its number in the file
     */
    public State state(int at, long generation, int number) {
        boolean isCached =
                at < cachedCount && generation == cachedGeneration && number == cachedFrom + at;
        return isCached ? cachedStates[at] : find(at, generation, number);
    }

    private State find(int at, long generation, int number) {
        int offset = at * BYTES;
        long stamp = bytes.getLong(offset);
        if (stamp == 0 && isZero(offset)) {
            return State.BLANK;
        }
        if (stamp == MARK && isMark(offset)) {
            return State.MARKED;
        }
        int claimed = bytes.getInt(offset + CHECKSUM_AT);
        bytes.putInt(offset + CHECKSUM_AT, number);
        int actual = checksum(offset);
        bytes.putInt(offset + CHECKSUM_AT, claimed);
        if (actual != claimed) {
            return State.CORRUPT;
        }
        return stamp == generation ? State.INTACT : State.BLANK;
    }

    /** Zeroes a block, so that it reads as never written. */
    public void wipe(int at) {
        cachedCount = 0;
        bytes.put(at * BYTES, ZEROS, 0, BYTES);
    }

    /** Turns a block into the marker which shows that erasing a torn batch may be incomplete. */
    public void mark(int at) {
        wipe(at);
        bytes.putLong(at * BYTES, MARK);
    }

    public long generation(int at) {
        return bytes.getLong(at * BYTES);
    }

    public boolean beginsBatch(int at) {
        return (bytes.getInt(at * BYTES + ORDER_AT) & FIRST) != 0;
    }

    public int following(int at) {
        return bytes.getInt(at * BYTES + ORDER_AT) & ~FIRST;
    }

    /** Appends one block's data to the target. */
    public void dataTo(int at, ByteBuffer target) {
        int end = target.position();
        target.put(end, bytes, at * BYTES + HEADER_BYTES, DATA_BYTES);
        target.position(end + DATA_BYTES);
    }

    private static int bufferOffset(int dataAt) {
        return dataAt / DATA_BYTES * BYTES + HEADER_BYTES + dataAt % DATA_BYTES;
    }

    private boolean isZero(int offset) {
        window.clear().position(offset).limit(offset + BYTES);
        return window.mismatch(ZEROS) < 0;
    }

    private boolean isMark(int offset) {
        window.clear().position(offset + Long.BYTES).limit(offset + BYTES);
        return window.mismatch(ZEROS) == BYTES - Long.BYTES;
    }

    private int checksum(int offset) {
        crc.reset();
        window.clear().position(offset).limit(offset + BYTES);
        crc.update(window);
        return (int) crc.getValue();
    }
}
