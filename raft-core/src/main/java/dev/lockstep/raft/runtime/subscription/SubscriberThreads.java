package dev.lockstep.raft.runtime.subscription;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The default executor of subscribers. While tasks are queued, one more worker is always starting,
 * so no task waits for a blocked one. Unlike a plain cached pool, it does not start a thread for
 * each task of a burst. Lock-free, because the loops submit tasks too.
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
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean workerStarting = new AtomicBoolean();

    private SubscriberThreads() {}

    private static Thread newThread(Runnable worker) {
        Thread thread = new Thread(null, worker, "lockstep-subscriber", 0, false);
        thread.setDaemon(true);
        return thread;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        try {
            startWorker();
        } catch (OutOfMemoryError e) {
            if (tasks.remove(task)) {
                throw e;
            }
        }
    }

    private void startWorker() {
        if (!workerStarting.getAndSet(true)) {
            try {
                threads.execute(this::work);
            } catch (OutOfMemoryError e) { // at the thread limit
                workerStarting.set(false);
                throw e;
            }
        }
    }

    private void work() {
        workerStarting.set(false);
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            try {
                if (!tasks.isEmpty()) {
                    startWorker();
                }
            } finally {
                task.run();
            }
            Thread.interrupted(); // one subscriber's interrupt must not reach the next
        }
    }
}
