package dev.lockstep.raft.model;

import java.util.List;

/**
 * The state that a log store has accepted for one replica, whether durable or not.
 *
 * @param hardState the last accepted hard state
 * @param base the position before the first retained entry
 * @param terms the position of the first retained entry of each term, in ascending order
 * @param lastIndex the index of the last entry, or of {@code base} if the log is empty
 */
public record WrittenLog(
        HardState hardState, LogPosition base, List<LogPosition> terms, long lastIndex) {
    /** Returns the term of a retained entry or of the base, or -1 for any other index. */
    public long termAt(long index) {
        if (index < base.index() || index > lastIndex) {
            return -1;
        }
        for (int run = terms.size() - 1; run >= 0; run--) {
            if (terms.get(run).index() <= index) {
                return terms.get(run).term();
            }
        }
        return base.term();
    }
}
