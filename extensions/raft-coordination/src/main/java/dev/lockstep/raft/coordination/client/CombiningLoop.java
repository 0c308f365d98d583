package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.concurrent.PlatformThread;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.spi.EventLoop;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An event loop that lets submitting threads run its short tasks, which saves a thread wake-up. All
 * tasks run one at a time in submission order, and never nested. A virtual thread runs none,
 * because it could be descheduled for long while the others wait for it. Lock-free.
 */
final class CombiningLoop implements EventLoop {
    private static final Logger LOG = LoggerFactory.getLogger(CombiningLoop.class);

    /** Bounds the work that a thread does for others. */
    static final int TASKS_PER_TURN = 16;

    private record Task(Runnable action, boolean anyThread) {}

    private final DaemonLoop background;
    private final Queue<Task> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean draining = new AtomicBoolean();
    private volatile @Nullable Thread running;

    CombiningLoop(DaemonLoop background) {
        this.background = background;
    }

    /** Submits a task that may run on any thread, so it must not block or run application code. */
    void dispatch(Runnable task) {
        submit(new Task(task, true));
    }

    @Override
    public void execute(Runnable task) {
        submit(new Task(task, false));
    }

    private void submit(Task task) {
        tasks.add(task);
        if (!draining.getAndSet(true)) {
            drain();
        } else {
            background.resume();
        }
    }

    private void drain() {
        int done = 0;
        do {
            for (Task next = tasks.peek(); next != null; next = tasks.peek()) {
                if (done++ == TASKS_PER_TURN || !mayRunHere(next)) {
                    background.execute(this::drain);
                    return;
                }
                run(tasks.remove().action());
            }
            draining.set(false);
        } while (!tasks.isEmpty() && !draining.getAndSet(true));
    }

    private boolean mayRunHere(Task task) {
        return background.inLoop() || (task.anyThread() && PlatformThread.isCurrent());
    }

    private void run(Runnable action) {
        running = Thread.currentThread();
        try {
            action.run();
        } catch (RuntimeException | Error e) {
            // The current thread may have nothing to do with the task.
            LOG.error("A coordination task failed", LogText.escapeMessages(e));
        } finally {
            running = null;
        }
    }

    @Override
    public Cancellation at(long deadlineNanos, Runnable task) {
        // A timer that is due may be queued behind the task that cancels it.
        AtomicBoolean cancelled = new AtomicBoolean();
        Runnable unlessCancelled =
                () -> {
                    if (!cancelled.get()) {
                        task.run();
                    }
                };
        Cancellation timer = background.at(deadlineNanos, () -> execute(unlessCancelled));
        return () -> {
            cancelled.set(true);
            timer.cancel();
        };
    }

    @Override
    public boolean inLoop() {
        return Thread.currentThread().equals(running);
    }

    @Override
    public void close() {
        background.close();
    }
}
