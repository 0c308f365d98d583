package dev.lockstep.raft.storage;

/**
 * The start of a batch. Both fields are 0 before the first batch.
 *
 * @param segment the segment's sequence number
 * @param block the block number within the segment
 */
record BatchPlace(long segment, int block) {
    static final BatchPlace NONE = new BatchPlace(0, 0);

    @Override
    public String toString() {
        return segment == 0
                ? "the start of the log"
                : FileNames.segment(segment) + " block " + block;
    }
}
