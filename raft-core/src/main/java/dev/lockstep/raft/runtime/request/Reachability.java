package dev.lockstep.raft.runtime.request;

import org.jspecify.annotations.Nullable;

/** Tells a library why a group's calls get no response, before any has failed. Thread-safe. */
public interface Reachability {
    /**
     * A reason for missing responses.
     *
     * @param mayBeElection whether an election would look the same
     */
    record Problem(String text, boolean mayBeElection) {}

    /** Returns the current problem without blocking, or null if none is known. */
    @Nullable Problem problem();
}
