package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.runtime.subscription.StandingTask;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts the work that a client does without a thread of the application. Thread-safe. */
public final class StandingWork {
    private final AtomicInteger count = new AtomicInteger();
    private final Connection connection;

    StandingWork(Connection connection) {
        this.connection = connection;
    }

    /** Counts work, also for the whole JVM, until a future completes or the connection closes. */
    public void until(CompletableFuture<?> ended) {
        begin();
        StandingTask task = new StandingTask();
        Runnable deregister = connection.onClose(task::end);
        Connection.always(
                ended,
                () -> {
                    end();
                    task.end();
                    deregister.run();
                });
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
