package dev.lockstep.raft.coordination.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts the work that a client does without a thread of the application. Thread-safe. */
public final class StandingWork {
    private final AtomicInteger count = new AtomicInteger();

    /** Counts work until a future completes in any way. */
    public void until(CompletableFuture<?> ended) {
        begin();
        Connection.always(ended, this::end);
    }

    void begin() {
        count.incrementAndGet();
    }

    void end() {
        count.decrementAndGet();
    }

    public boolean exists() {
        return count.get() > 0;
    }
}
