package dev.lockstep.raft.admin.cluster;

/** How far a node's {@link PreStop} has come. Only the same wait on other nodes reads it. */
public enum StopPhase {
    /** The node is to stop, but not yet. */
    WAITING,
    /** The node may stop at any moment, so no other node may rely on it. */
    LEAVING
}
