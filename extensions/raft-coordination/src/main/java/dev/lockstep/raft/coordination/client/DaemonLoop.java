package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.EventLoop;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An event loop on a daemon thread that exists only while it has work. Closing drops the timers and
 * does not wait, so a task may close its own loop. Late tasks still run in order.
 */
final class DaemonLoop implements EventLoop {
    private static final Logger LOG = LoggerFactory.getLogger(DaemonLoop.class);

    private final Clock clock;
    private final ScheduledThreadPoolExecutor executor;
    private volatile @Nullable Thread running;
    private boolean closed;

    DaemonLoop(String name, Clock clock) {
        this.clock = clock;
        executor =
                new ScheduledThreadPoolExecutor(
                        1,
                        task -> {
                            Thread thread = new Thread(task, "lockstep-" + name);
                            thread.setDaemon(true);
                            return thread;
                        });
        executor.setMaximumPoolSize(1);
        executor.setKeepAliveTime(1, TimeUnit.MINUTES);
        executor.allowCoreThreadTimeOut(true);
        executor.setRemoveOnCancelPolicy(true);
    }

    @Override
    public void execute(Runnable task) {
        executor.execute(() -> run(task));
    }

    @Override
    public synchronized Cancellation at(long deadlineNanos, Runnable task) {
        if (closed) {
            return () -> {};
        }
        Future<?> timer =
                executor.schedule(
                        () -> run(task), deadlineNanos - clock.nanoTime(), TimeUnit.NANOSECONDS);
        return () -> timer.cancel(false);
    }

    private void run(Runnable task) {
        running = Thread.currentThread();
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            // The executor would hide the failure in a future that nobody reads.
            LOG.error("A coordination task or callback failed", LogText.escapeMessages(e));
        }
    }

    @Override
    public boolean inLoop() {
        return Thread.currentThread().equals(running);
    }

    @Override
    public synchronized void close() {
        closed = true;
        executor.getQueue()
                .removeIf(task -> ((ScheduledFuture<?>) task).getDelay(TimeUnit.NANOSECONDS) > 0);
        executor.setKeepAliveTime(1, TimeUnit.MILLISECONDS);
    }
}
