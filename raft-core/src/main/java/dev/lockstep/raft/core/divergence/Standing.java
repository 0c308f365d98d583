package dev.lockstep.raft.core.divergence;

/** What the comparisons say about a replica that has just opened. */
public enum Standing {
    /** Reports are missing. */
    PENDING,
    /** Its state agrees with the others', or cannot be compared with them. */
    CLEARED,
    /** Its state differs from that of the others, which agree. */
    DIFFERS
}
