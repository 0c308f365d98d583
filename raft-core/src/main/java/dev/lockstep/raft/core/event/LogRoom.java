package dev.lockstep.raft.core.event;

/** The state of the free space for a host's log. */
public enum LogRoom {
    /** The log has space. */
    ENOUGH,
    /** The log has reached its configured size limit and is waiting for snapshots to free space. */
    AT_BOUND,
    /** The disk is full, over quota or read-only. */
    DISK_FULL
}
