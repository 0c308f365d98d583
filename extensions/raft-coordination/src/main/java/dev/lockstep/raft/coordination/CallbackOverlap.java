package dev.lockstep.raft.coordination;

/**
 * Says when the other callbacks of a {@link Coordination} continue on another thread while one has
 * not returned. They always do while it waits for a future of its client, which would otherwise
 * deadlock. Each watch, observer and candidate gets its own callbacks one at a time and in order.
 *
 * <p>Unless the setting is {@link #NEVER}, a future need not wait for a callback that has run for
 * 200 ms. It completes early if a thread waits for it and it has no stage, or if that callback has
 * made the call and now waits for any {@code CompletableFuture} or {@code CountDownLatch}.
 *
 * <p>The client warns, at most once a minute, when a callback that receives a lock has waited for
 * half of its maximum hold time. Without an explicit setting, it also warns of the first overlap,
 * of the first callback that waits for 1 s, and then of those that wait for 5 s. It logs the stack
 * of a callback that has blocked for 10 s, which for an election counts from the leadership's end.
 *
 * <p>Watches and observers, stages of futures, connection listeners and {@code lost()} futures each
 * have up to 256 threads, and elections have no limit. {@code join()} and {@code get()} without a
 * timeout, on a future that the client has returned, throw {@link IllegalStateException} where they
 * would deadlock: in a watch's listener on that watch's {@code ended()}, on the last thread for
 * futures, and in any callback with {@link Coordination.Builder#workers}.
 */
public enum CallbackOverlap {
    /** In no other case. A callback that blocks stops all others. */
    NEVER,

    /**
     * When an election's callback has run for 200 ms, or any other callback for 10 s. Callbacks
     * that are merely slow stay serial and on one thread. Stages of {@code lost()} have their own
     * thread, and wait only 200 ms for each other.
     *
     * <p>An election's callback gets 10 s too if its thread holds a lock that an earlier callback
     * took. Any other gets only 200 ms if a callback already hangs at the same place in the code.
     */
    WHEN_BLOCKED,

    /** When any callback has run for 200 ms. State that callbacks share must be thread-safe. */
    WHEN_SLOW
}
