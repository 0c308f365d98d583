package dev.lockstep.raft.message;

/**
 * What comparisons have shown about a replica's state since it opened, from the least trusted to
 * the most. If two replicas differ and there is no majority, the less trusted one stops answering.
 */
public enum Standing {
    /** The state differs from that of the others, which agree. This outlasts a restart. */
    DIFFERS,
    /** The replica waits for its first comparison. */
    PENDING,
    /** No comparison could confirm the state, and the replica serves without one. */
    UNCOMPARED,
    /** The state has agreed with the others', or needs no comparison. */
    CLEARED
}
