package dev.lockstep.raft.core.event;

import dev.lockstep.raft.model.LogPosition;

/**
 * Identifies the state that is durable once an {@link Effect.Persist} completes. Its position
 * counts only while its term is current and the log still contains it, because entries may have
 * been replaced since. The first persist of each term confirms the whole log again, so an ignored
 * token blocks nothing.
 *
 * @param term the term in which it was issued
 * @param last the end of the log at that time, excluding entries that a full disk refused
 * @param longestPromiseNanos the value in the hard state at that time; valid in any term
 * @param copies the sequence number of the last submitted replacement for a corrupt entry
 */
public record PersistToken(long term, LogPosition last, long longestPromiseNanos, long copies) {
    /** Creates a token with no lease promise and no repairs. */
    public PersistToken(long term, LogPosition last) {
        this(term, last, 0, 0);
    }
}
