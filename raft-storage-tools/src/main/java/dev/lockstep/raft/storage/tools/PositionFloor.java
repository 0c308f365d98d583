package dev.lockstep.raft.storage.tools;

import org.jspecify.annotations.Nullable;

/**
 * Computes how far a restore or recovery raises terms and indexes, so that no fencing token is
 * issued twice.
 *
 * <p>By default they are raised to values derived from the current time. These exceed all positions
 * of the lost cluster and of earlier restores, provided that a cluster averages less than one
 * election and 1,000 entries per millisecond.
 */
final class PositionFloor {
    /** More entries than a cluster appends in years. A power of ten keeps indexes readable. */
    static final long FALLBACK_INDEX_OFFSET = 1_000_000_000_000L;

    static final long FALLBACK_TERM_OFFSET = 1_000_000;

    /** Small enough that indexes stay exact in clients that store them as doubles. */
    private static final long INDEXES_PER_MILLI = 1_000;

    private PositionFloor() {}

    /**
     * Returns the offset to add to terms.
     *
     * @param last the term to raise
     * @param given the operator's offset, or null for the default
     */
    static long ofTerm(long last, @Nullable Long given) {
        return given != null ? given : by(System.currentTimeMillis() - last, FALLBACK_TERM_OFFSET);
    }

    /**
     * Returns the offset to add to indexes.
     *
     * @param first the first index to raise
     * @param given the operator's offset, or null for the default
     */
    static long ofIndex(long first, @Nullable Long given) {
        return given != null
                ? given
                : by(System.currentTimeMillis() * INDEXES_PER_MILLI - first, FALLBACK_INDEX_OFFSET);
    }

    /**
     * Falls back to a fixed offset if a manual floor or another clock has already raised the
     * position beyond this clock.
     */
    private static long by(long toNow, long least) {
        return toNow > 0 ? toNow : least;
    }
}
