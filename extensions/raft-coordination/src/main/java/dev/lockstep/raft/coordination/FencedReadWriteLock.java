package dev.lockstep.raft.coordination;

import java.util.concurrent.locks.ReadWriteLock;

/**
 * A fair, reentrant, distributed read-write lock with fencing tokens. Thread-safe.
 *
 * <p>Requests are served in order of arrival: a reader waits behind an earlier writer, even in
 * {@code tryLock}, and consecutive readers hold the lock together. A thread that already holds a
 * lock reenters it without waiting.
 *
 * <p>A thread that holds the write lock gets the read lock at once, with the same token. Unlocking
 * the write lock then downgrades it, and no other writer comes in between. A thread that holds only
 * the read lock cannot upgrade: the write lock's {@code lock}, {@code lockInterruptibly} and {@code
 * tryLock} throw {@link IllegalMonitorStateException}, and the read lock stays held. A {@link
 * Permit} belongs to no thread, so it always queues, also behind its caller's other holds.
 *
 * <p>Readers and writers should store their token in the protected resource before they read. The
 * resource should refuse a write whose token is below the highest that it has stored, and a read
 * whose token is below that of the latest writer. Lost leases have the effects that {@link
 * FencedLock} describes. Acquisitions are refused until all members support this lock.
 */
public interface FencedReadWriteLock extends ReadWriteLock {
    /**
     * Returns the shared lock. Its {@link FencedLock#isLocked} is false while there is a writer,
     * even one that has also taken the read lock.
     */
    @Override
    FencedLock readLock();

    /** Returns the exclusive lock. */
    @Override
    FencedLock writeLock();
}
