package dev.lockstep.raft.harness.cluster;

/** A build of the application. */
public enum Version {
    /** The build that a rolling upgrade starts from. */
    PREVIOUS,
    /** The build under test. */
    CURRENT
}
