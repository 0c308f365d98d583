package dev.lockstep.raft.coordination;

/**
 * Says when the other callbacks of a {@link Coordination} continue on another thread while one has
 * not returned. They always do while it waits for a future of its client, which would otherwise
 * deadlock. Each watch, observer and candidate gets its own callbacks one at a time and in order.
 */
public enum CallbackOverlap {
    /** In no other case. A callback that blocks stops all others. */
    NEVER,

    /**
     * When an election's callback has run for 200 ms, or any other callback for 10 s. Callbacks
     * that are merely slow stay serial and on one thread. Stages of {@code lost()} have their own
     * thread, and wait only 200 ms for each other.
     */
    WHEN_BLOCKED,

    /** When any callback has run for 200 ms. State that callbacks share must be thread-safe. */
    WHEN_SLOW
}
