package dev.lockstep.raft.storage.wal;

import dev.lockstep.raft.storage.format.Blocks;
import dev.lockstep.raft.storage.format.RecordLocation;
import dev.lockstep.raft.storage.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * An encoded batch and its destination.
 *
 * @param blocks the result of {@link BatchBuffer#seal}, unchanged until the batch is durable
 */
record SealedBatch(ByteBuffer blocks, Segment segment, int firstBlock) {
    int bytes() {
        return blocks.remaining();
    }

    /** Returns a {@link RecordLocation} after this batch's records and before the next batch's. */
    long end() {
        int next = firstBlock + bytes() / Blocks.BYTES;
        return RecordLocation.of(segment.sequence(), next * Blocks.DATA_BYTES);
    }

    /**
     * Writes and syncs the batch.
     *
     * @throws dev.lockstep.raft.model.DiskFullException if the disk is full. Some blocks may be
     *     written, so a retry must write the same bytes to the same location. A crash then leaves
     *     either this batch or a torn one
     */
    void write() throws IOException {
        int count = bytes() / Blocks.BYTES;
        int zeros = BatchBuffer.trailingBlankBlocks(firstBlock, count, segment);
        ByteBuffer whole = blocks.duplicate().limit(blocks.limit() + zeros * Blocks.BYTES);
        segment.file().write(whole, (long) firstBlock * Blocks.BYTES);
        segment.file().sync();
    }
}
