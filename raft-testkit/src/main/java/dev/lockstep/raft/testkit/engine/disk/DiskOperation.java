package dev.lockstep.raft.testkit.engine.disk;

/** Identifies a kind of disk operation. */
public enum DiskOperation {
    LIST,
    CREATE,
    OPEN,
    RENAME,
    DELETE,
    SYNC_DIRECTORY,
    READ,
    WRITE,
    SYNC
}
