package dev.lockstep.raft.spring;

import org.jspecify.annotations.Nullable;

/**
 * Signals that a {@link WithLock} method did not run, because the call did not get its lock. The
 * time to wait has passed, or else the cause is an {@link InterruptedException} or the group's
 * refusal. An interrupted thread keeps its interrupt status.
 *
 * @since 0.10
 */
public final class LockNotAcquiredException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Creates an exception with a detail message and an optional cause. */
    public LockNotAcquiredException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
