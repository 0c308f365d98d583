package dev.lockstep.raft.message;

import dev.lockstep.raft.model.StateHash;

/**
 * Reports the sender's state hash to the leader after applying a {@code COMPARE_STATE} entry.
 *
 * @param term the sender's term
 * @param hash the hash at that entry
 * @param standing the sender's standing at that time
 */
public record StateReport(long term, StateHash hash, Standing standing) implements Message {
    public StateReport {
        Terms.check(term);
    }

    /** Creates the report of a replica that is cleared. */
    public StateReport(long term, StateHash hash) {
        this(term, hash, Standing.CLEARED);
    }
}
