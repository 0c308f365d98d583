package dev.lockstep.raft.message;

import dev.lockstep.raft.model.StateHash;

/**
 * Reports the sender's state hash to the leader after applying a {@code COMPARE_STATE} entry.
 *
 * @param term the sender's term
 * @param hash the hash at that entry
 */
public record StateReport(long term, StateHash hash) implements Message {
    public StateReport {
        Terms.check(term);
    }
}
