package dev.lockstep.raft.model;

import org.jspecify.annotations.Nullable;

/**
 * The term and index of a log entry. Positions are ordered by term and then by index, as in the
 * up-to-date check of elections (§3.6.1).
 *
 * @param term the entry's term; 0 only before the first entry
 * @param index the entry's index, counted from 1; 0 before the first entry
 */
public record LogPosition(long term, long index) implements Comparable<LogPosition> {
    /** The position before the first entry of every log. */
    public static final LogPosition ZERO = new LogPosition(0, 0);

    public LogPosition {
        if (term < 0 || index < 0 || (term == 0) != (index == 0)) {
            throw new IllegalArgumentException(
                    "invalid log position: term "
                            + term
                            + " and index "
                            + index
                            + " must both be positive or both be 0");
        }
    }

    @Override
    public int compareTo(LogPosition other) {
        int byTerm = Long.compare(term, other.term);
        return byTerm != 0 ? byTerm : Long.compare(index, other.index);
    }

    // Every write uses this record, and its generated methods are costly for the JIT compiler.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof LogPosition that && term == that.term && index == that.index;
    }

    @Override
    public int hashCode() {
        return 31 * Long.hashCode(term) + Long.hashCode(index);
    }

    @Override
    public String toString() {
        return term + ":" + index;
    }
}
