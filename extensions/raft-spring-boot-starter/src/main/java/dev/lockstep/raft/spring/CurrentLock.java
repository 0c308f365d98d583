package dev.lockstep.raft.spring;

import dev.lockstep.raft.coordination.LockLostException;

/**
 * Gives a {@link WithLock} method its fencing token. Thread-safe.
 *
 * @since 0.10
 */
public final class CurrentLock {
    private CurrentLock() {}

    /**
     * Returns the token of the innermost {@link WithLock} method that this thread is running.
     *
     * @throws LockLostException if the lock has been lost
     * @throws IllegalStateException if there is no such method, or if it was called without its
     *     proxy and therefore has not taken its lock
     */
    public static long token() {
        LockHold hold = LockInterceptor.currentHold();
        SelfInvocations.check();
        return hold.checkedToken();
    }
}
