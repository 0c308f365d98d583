package dev.lockstep.raft.storage.segment;

/**
 * The sizes of new segments. A log starts with a small one and doubles up to the regular size, so
 * that disk use grows with the data. A file never changes its size.
 *
 * @param firstBlocks the size of a log's first segment
 * @param regularBlocks the size at which growth ends
 */
public record SegmentSizes(int firstBlocks, int regularBlocks) {
    public SegmentSizes {
        firstBlocks = Math.min(firstBlocks, regularBlocks);
    }

    /** Returns the size between the first and the regular one that is nearest to {@code blocks}. */
    int clamp(long blocks) {
        return (int) Math.max(firstBlocks, Math.min(regularBlocks, blocks));
    }

    /** Returns the size for the successor of a segment. */
    int after(Segment segment) {
        return clamp(2L * segment.blocks());
    }
}
