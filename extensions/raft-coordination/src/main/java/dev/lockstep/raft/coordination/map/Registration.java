package dev.lockstep.raft.coordination.map;

import dev.lockstep.raft.model.Payload;
import java.util.concurrent.CompletableFuture;

/**
 * A lease-bound key that is written again whenever it is missing. Thread-safe.
 *
 * <p>If another writer replaces the key, the registration leaves that value alone, and writes its
 * own again once the key has been deleted. It ends with its coordination client.
 */
public interface Registration extends AutoCloseable {
    /**
     * Returns whether the lease is valid and the key was bound to it when last seen. Does not
     * contact the group.
     */
    boolean isRegistered();

    /**
     * Changes the value. Does not block: the latest value is written as soon as the key is this
     * registration's and the group is reachable.
     *
     * @throws IllegalStateException if the registration is closed
     */
    void update(Payload value);

    /** Changes the value to text in UTF-8, like {@link #update(Payload)}. */
    default void update(String value) {
        update(Payload.of(value));
    }

    /** Closes like {@link #close} without blocking. The future never fails. */
    CompletableFuture<Void> closeAsync();

    /**
     * Deletes the key unless another writer has replaced it, and waits for that. If the group is
     * unreachable, the key expires with its lease instead.
     */
    @Override
    void close();
}
