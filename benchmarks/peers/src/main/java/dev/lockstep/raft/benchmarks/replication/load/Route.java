package dev.lockstep.raft.benchmarks.replication.load;

/** The nodes at which a load arrives, and the call that it uses. */
public enum Route {
    LEADER,
    /** At the leader, with keys of a {@link Zipf} distribution. */
    SKEWED,
    /** At the leader, in client sessions. */
    SESSION,
    FOLLOWER,
    /** An equal share of the operations in flight at every node. */
    SPREAD,
    /** An equal share in every group, at that group's leader. */
    GROUP_LEADERS
}
