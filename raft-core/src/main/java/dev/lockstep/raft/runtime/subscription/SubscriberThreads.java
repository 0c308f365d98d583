package dev.lockstep.raft.runtime.subscription;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The default executor of subscribers. While tasks are queued, one more worker is always starting,
 * so no task waits for a blocked one. Unlike a plain cached pool, it does not start a thread for
 * each task of a burst.
 */
public final class SubscriberThreads implements Executor {
    public static final Executor SHARED = new SubscriberThreads();

    private static final int IDLE_SECONDS = 2;

    private final Executor threads =
            new ThreadPoolExecutor(
                    0,
                    Integer.MAX_VALUE,
                    IDLE_SECONDS,
                    TimeUnit.SECONDS,
                    new SynchronousQueue<>(),
                    SubscriberThreads::newThread);
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private boolean workerStarting;

    private SubscriberThreads() {}

    private static Thread newThread(Runnable worker) {
        Thread thread = new Thread(null, worker, "lockstep-subscriber", 0, false);
        thread.setDaemon(true);
        return thread;
    }

    @Override
    public synchronized void execute(Runnable task) {
        startWorker();
        tasks.add(task);
    }

    private void startWorker() {
        if (!workerStarting) {
            threads.execute(this::work);
            workerStarting = true;
        }
    }

    private void work() {
        for (Runnable task = take(true); task != null; task = take(false)) {
            task.run();
            Thread.interrupted(); // one subscriber's interrupt must not reach the next
        }
    }

    private synchronized @Nullable Runnable take(boolean first) {
        if (first) {
            workerStarting = false;
        }
        if (tasks.size() > 1) {
            startWorker();
        }
        return tasks.poll();
    }
}
