package dev.lockstep.raft.coordination.inspect;

/** The structures that have holders and waiters. Each has its own namespace. */
public enum LockKind {
    LOCK,
    READ_WRITE_LOCK,
    SEMAPHORE,
    ELECTION
}
