package dev.lockstep.raft.storage.segment;

/**
 * Detects a missing last segment. Entries use a segment's reserve only once the next segment
 * exists. The exception is a large entry in the segment's first batch with entries.
 */
public final class MissingSegmentDetector {
    private long segment;
    private boolean isUsed;

    /**
     * Records a batch that contains entries.
     *
     * @param until the block after its last entry
     */
    public void entries(Segment in, int until) {
        if (in.sequence() == segment) {
            isUsed |= until > in.reserveFrom();
        } else {
            segment = in.sequence();
            isUsed = false;
        }
    }

    public boolean provesSuccessorOf(long sequence) {
        return isUsed && segment == sequence;
    }
}
