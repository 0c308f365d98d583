package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.runtime.loop.Threads;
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
                public Runnable runAfter(long delayNanos, Runnable task) {
                    // Unlike a delayed executor, this drops its timer when the future completes.
                    CompletableFuture<Boolean> due = new CompletableFuture<>();
                    var unused =
                            due.completeOnTimeout(true, delayNanos, TimeUnit.NANOSECONDS)
                                    .thenAccept(
                                            isDue -> {
                                                if (isDue) {
                                                    Threads.startDaemon("lockstep-timeout", task);
                                                }
                                            });
                    return () -> due.complete(false);
                }
            };

    long nanoTime();

    /**
     * Runs a task after a delay, on a thread that may complete the application's futures.
     *
     * @return cancels the task, from any thread
     */
    Runnable runAfter(long delayNanos, Runnable task);
}
