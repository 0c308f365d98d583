package dev.lockstep.raft.storage.format;

import dev.lockstep.raft.storage.io.FileNames;

/**
 * The start of a batch. Both fields are 0 before the first batch.
 *
 * @param segment the segment's sequence number
 * @param block the block number within the segment
 */
public record BatchLocation(long segment, int block) {
    public static final BatchLocation NONE = new BatchLocation(0, 0);

    @Override
    public String toString() {
        return segment == 0
                ? "the start of the log"
                : FileNames.segment(segment) + " block " + block;
    }
}
