package dev.lockstep.raft.node;

import org.jspecify.annotations.Nullable;

/**
 * A service that opens groups on a host and decides their members, as {@code raft-shards} does.
 * Attach it with {@link RaftHost#manage}. Its methods are called on any thread.
 */
public interface GroupManager {
    /**
     * Returns why the host is not ready although its open groups may be, or {@code null} (the
     * default). Must not block.
     */
    default @Nullable String notReady() {
        return null;
    }

    /** Returns whether a group is exempt from the host's readiness. Must not block. */
    default boolean isOptional(String group) {
        return false;
    }

    /**
     * Called when a peer's {@linkplain RaftHost#attributes attributes} have changed, or the
     * {@linkplain RaftGroup#promotionWaits promotion waits} of one of this manager's groups. It
     * runs on a core loop, and must not block. Exceptions are caught and logged.
     */
    default void changed() {}

    /** Stops the manager's work before the host closes. Must not wait for the host. */
    default void stop() {}

    /** Releases what remains, such as state machines, as {@link RaftHost#close} returns. */
    default void close() {}
}
