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
     * @throws IllegalStateException if there is no such method, if it has {@link WithLock#keys}, or
     *     if it was called without its proxy and therefore has not taken its lock
     */
    public static long token() {
        LockHold hold = LockInterceptor.currentHold();
        SelfInvocations.check();
        LockedMethod method = LockInterceptor.currentMethod();
        if (method.hasSeveralKeys()) {
            throw new IllegalStateException(
                    method
                            + " can have several locks, so call CurrentLock.tokenOf(name), also in"
                            + " a method that it calls on 'this'");
        }
        return hold.locks.token(hold.locks.names().first());
    }

    /**
     * Returns the token of one lock of the innermost {@link WithLock} method that this thread is
     * running.
     *
     * @param name the value of one of that method's keys
     * @throws LockLostException if any of that method's locks has been lost
     * @throws IllegalArgumentException if the method has no lock of that name
     * @throws IllegalStateException if there is no such method, or if it was called without its
     *     proxy and therefore has not taken its locks
     * @since 0.12
     */
    public static long tokenOf(String name) {
        LockHold hold = LockInterceptor.currentHold();
        SelfInvocations.check();
        return hold.locks.token(name);
    }
}
