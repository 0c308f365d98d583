package dev.lockstep.raft.model;

import java.util.OptionalLong;

/**
 * Describes the store of a durable state machine before its first commit.
 *
 * @param hasData whether the state machine reports existing data
 * @param hash the state's hash, if the state machine offers one
 */
public record InitialStore(boolean hasData, OptionalLong hash) {
    /** Describes a store that tells nothing, or a replica without a new store. */
    public static final InitialStore UNKNOWN = new InitialStore(false, OptionalLong.empty());

    /** Returns whether there is a sign of data. An empty state may also have a nonzero hash. */
    public boolean mayHaveData() {
        return hasData || hash.orElse(0) != 0;
    }
}
