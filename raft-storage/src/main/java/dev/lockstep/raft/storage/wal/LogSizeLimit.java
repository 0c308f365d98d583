package dev.lockstep.raft.storage.wal;

/**
 * The log's size limit and the thresholds that enforce it. Two segments are reserved: one for
 * preallocation, and one for writes that a full log must still accept.
 *
 * @param bytes the limit for all segments, including spare files
 * @param segmentBytes the size of a regular segment
 */
public record LogSizeLimit(long bytes, long segmentBytes) {
    public static final long DEFAULT_BYTES = 4L << 30;
    static final int MIN_SEGMENTS = 4;

    public LogSizeLimit {
        if (bytes < MIN_SEGMENTS * segmentBytes) {
            throw new IllegalArgumentException(
                    "the log size limit must be at least "
                            + MIN_SEGMENTS
                            + " segments of "
                            + segmentBytes
                            + " bytes: "
                            + bytes);
        }
    }

    /**
     * Returns n such that old segments are cleaned when at most 1/n of them is live. A small log
     * cleans only when it is very cheap, because active groups will soon drop their entries anyway.
     */
    int cleanedPart(long used) {
        if (used > usable() / 2) {
            return 2;
        }
        return used > usable() / 8 ? 8 : 32;
    }

    /** Returns whether groups should take snapshots to free log space. */
    boolean needsSnapshots(long used) {
        return used > usable() / 4 * 3;
    }

    /** Returns whether new proposals should be rejected. */
    boolean isFull(long used) {
        return used > usable();
    }

    /** Returns whether another spare file fits within the limit. */
    boolean maySpare(long used, int spares) {
        return used + (spares + 2) * segmentBytes <= bytes;
    }

    private long usable() {
        return bytes - 2 * segmentBytes;
    }
}
