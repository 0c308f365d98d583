package dev.lockstep.raft.harness.nemesis;

import org.jspecify.annotations.Nullable;

/** Thrown if a cluster does not recover in time although no fault is active: a liveness failure. */
public final class RecoveryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    RecoveryException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
