package dev.lockstep.raft.testkit.cluster;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Runs a task on a thread of its own after a delay in real time. The task may block, which rules
 * out the JDK's timer thread, and the code under test may occupy the whole common pool.
 */
final class DelayedThread {
    private DelayedThread() {}

    static void start(String name, long delayMillis, Runnable task) {
        Thread thread = new Thread(null, task, name, 0, false);
        thread.setContextClassLoader(Thread.currentThread().getContextClassLoader());
        thread.setDaemon(true);
        CompletableFuture.delayedExecutor(delayMillis, TimeUnit.MILLISECONDS, Runnable::run)
                .execute(thread::start);
    }
}
