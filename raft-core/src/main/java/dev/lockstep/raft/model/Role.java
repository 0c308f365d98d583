package dev.lockstep.raft.model;

/** The role of a replica in its group. */
public enum Role {
    /**
     * Waits for all initial voters to confirm the bootstrap. Does not vote, acknowledge entries or
     * campaign.
     */
    FOUNDING,
    /**
     * Accepts entries from a leader, or waits for one. Learners and witnesses also have this role.
     */
    FOLLOWER,
    /**
     * Runs a pre-vote: asks whether it could win an election, without incrementing its term (§9.6).
     */
    PRE_CANDIDATE,
    /** Requests votes in a new term. */
    CANDIDATE,
    /** Appends commands and replicates them to the other members. */
    LEADER,
    /** Stopped by a {@link Fault} until the group is closed and reopened. */
    HALTED
}
