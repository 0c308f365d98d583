package dev.lockstep.raft.benchmarks.replication.adapter;

/** The interface through which a load reaches a cluster. Only Lockstep has more than the first. */
public enum Api {
    /** Raw commands, in a node's own process. */
    BYTES,
    /** Raw commands from a remote client, which runs in a follower's process. */
    REMOTE,
    /** Records, for a state machine that keeps them as JSON. */
    JSON
}
