package dev.lockstep.raft.storage.segment;

import dev.lockstep.raft.storage.format.BatchFooter;
import dev.lockstep.raft.storage.format.Blocks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * The readable remains of a corrupt range, between two batches or after the last one.
 *
 * @param segment the containing segment
 * @param from the first block
 * @param intact the intact blocks, relative to {@code from}; empty if the range is too long for one
 *     batch
 * @param data the data of all blocks, with zeros for corrupt ones; empty if none is intact
 * @param firstBad the number in the file of the first block that is not intact
 * @param unreadable whether any block had a read error
 */
public record SalvagedBatch(
        Segment segment,
        int from,
        BitSet intact,
        ByteBuffer data,
        int firstBad,
        boolean unreadable) {
    /** A batch is one record or at most about 16 MiB, so a longer range holds several. */
    private static final int MAX_BLOCKS = (80 << 20) / Blocks.BYTES;

    /**
     * @param from the first block of a batch
     * @param until the block after the range, which may hold several batches
     */
    public static SalvagedBatch read(SegmentReader reader, int from, int until) throws IOException {
        BitSet intact = new BitSet();
        boolean unreadable = false;
        int firstBad = until;
        for (int block = from; block < until; block++) {
            boolean good = reader.state(block) == Blocks.State.INTACT;
            intact.set(block - from, good);
            unreadable |= reader.isUnreadable(block);
            firstBad = good ? firstBad : Math.min(firstBad, block);
        }
        if (until - from > MAX_BLOCKS) {
            intact.clear(); // the batch boundaries are unknown
        }
        ByteBuffer data =
                ByteBuffer.allocate(intact.isEmpty() ? 0 : (until - from) * Blocks.DATA_BYTES);
        for (int i = intact.nextSetBit(0); i >= 0; i = intact.nextSetBit(i + 1)) {
            reader.dataTo(from + i, data.position(i * Blocks.DATA_BYTES));
        }
        return new SalvagedBatch(
                reader.segment(), from, intact, data.clear(), firstBad, unreadable);
    }

    /** Returns the trailer, or null if it is corrupt. */
    public @Nullable BatchFooter footer() {
        return data.limit() == 0 ? null : BatchFooter.read(data, segment.sequence());
    }

    /** Returns a slice of the data, or null if any of it is corrupt. */
    public @Nullable ByteBuffer bytes(int at, int length) {
        int firstBlock = at / Blocks.DATA_BYTES;
        int end = Blocks.needed(at + length);
        return intact.nextClearBit(firstBlock) >= end ? data.slice(at, length) : null;
    }

    long offset() {
        return (long) firstBad * Blocks.BYTES;
    }
}
