package dev.lockstep.raft.harness.cluster;

/** A fault that depends on the backend, the machine or the application. */
public enum Capability {
    /** {@link Cluster#pause}. */
    PAUSE,
    /** {@link Cluster#slow}. */
    SLOW_LINK,
    /** {@link Cluster#halfOpen}. */
    HALF_OPEN_LINK,
    /** {@link Cluster#setClockOffset}. */
    CLOCK,
    /** {@link Cluster#fillDisk}. */
    FULL_DISK,
    /** {@link Cluster#failFsync}. */
    FAILED_FSYNC,
    /** {@link Cluster#setVersion} with {@link Version#PREVIOUS}. */
    PREVIOUS_VERSION
}
