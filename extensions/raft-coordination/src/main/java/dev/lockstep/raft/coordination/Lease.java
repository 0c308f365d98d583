package dev.lockstep.raft.coordination;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A time limit that is renewed automatically while this process can reach the group. Thread-safe.
 */
public interface Lease extends AutoCloseable {
    /** Returns the lease's ID, which is positive and never reused in one history of the group. */
    long id();

    /** Returns how long the group keeps the lease after a keep-alive. */
    Duration ttl();

    /**
     * Returns whether the lease is certain to exist, by the local monotonic clock. Once false, it
     * stays false.
     */
    boolean isValid();

    /**
     * Returns a future that completes when the lease ends, unless it was revoked through this
     * object first.
     */
    CompletableFuture<Void> lost();

    /** Ends the lease and deletes its keys. If the future fails, the lease expires instead. */
    CompletableFuture<Void> revokeAsync();

    /**
     * Revokes the lease and waits for that. If the group is unreachable, the lease expires instead.
     */
    @Override
    void close();
}
