package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.spi.Clock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The time in which a group's calls run, which is virtual in a simulation. Thread-safe. */
public interface CallTimer {
    /** For a group that has no time of its own. */
    CallTimer SYSTEM =
            new CallTimer() {
                @Override
                public long nanoTime() {
                    return Clock.SYSTEM.nanoTime();
                }

                @Override
                public void runAfter(long delayNanos, Runnable task) {
                    CompletableFuture.delayedExecutor(delayNanos, TimeUnit.NANOSECONDS)
                            .execute(task);
                }
            };

    long nanoTime();

    /** Runs a task after a delay, on a thread that may complete the application's futures. */
    void runAfter(long delayNanos, Runnable task);
}
