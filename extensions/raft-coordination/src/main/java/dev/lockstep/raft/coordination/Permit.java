package dev.lockstep.raft.coordination;

import java.util.concurrent.CompletableFuture;

/**
 * One acquisition of a lock, a leadership or semaphore permits. Any thread may use or release it.
 */
public interface Permit extends AutoCloseable {
    /**
     * Returns the fencing token, which is higher than that of every earlier acquisition in the
     * group.
     */
    long token();

    /**
     * Returns whether this permit is certain to be held, by the local monotonic clock. Once false,
     * it stays false.
     */
    boolean isHeld();

    /**
     * Returns a future that completes if this permit is lost before it is released: its lease ends,
     * the client closes, an operator revokes it, or its maximum hold time passes. In an election's
     * callback, it also completes if another thread resigns while the callback runs.
     */
    CompletableFuture<Void> lost();

    /**
     * Releases this permit. Further calls have no effect.
     *
     * @return a future that completes when the release is committed or the lease is lost; it never
     *     fails
     */
    CompletableFuture<Void> releaseAsync();

    /**
     * Releases this permit like {@link #releaseAsync}, and waits for that up to the group's
     * timeout. The release goes on after that time.
     */
    @Override
    void close();
}
