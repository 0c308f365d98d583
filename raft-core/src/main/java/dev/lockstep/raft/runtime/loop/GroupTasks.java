package dev.lockstep.raft.runtime.loop;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Counts one group's tasks on a shared loop, so that a caller can wait for that group alone.
 * Thread-safe.
 */
public final class GroupTasks implements Executor {
    private final Executor loop;
    private final @Nullable SerialPool pool;
    private @Nullable Executor longLane;
    private List<Runnable> waiting = List.of();
    private int unfinished;
    private int running;

    public GroupTasks(Executor loop) {
        this.loop = loop;
        this.pool = null;
    }

    public GroupTasks(SerialPool pool) {
        this.loop = pool.newLane();
        this.pool = pool;
    }

    /** Runs a task after all earlier ones. In a pool, only later long tasks wait for it. */
    public void executeLong(Runnable task) {
        execute(() -> executeOn(longLane(), task));
    }

    private synchronized Executor longLane() {
        if (longLane == null) {
            longLane = pool == null ? loop : pool.newLongLane();
        }
        return longLane;
    }

    @Override
    public void execute(Runnable task) {
        executeOn(loop, task);
    }

    private void executeOn(Executor lane, Runnable task) {
        synchronized (this) {
            unfinished++;
        }
        try {
            lane.execute(
                    () -> {
                        addRunning(1);
                        try {
                            task.run();
                        } finally {
                            addRunning(-1);
                            finished();
                        }
                    });
        } catch (RejectedExecutionException e) {
            finished();
            throw e;
        }
    }

    private synchronized void addRunning(int change) {
        running += change;
    }

    /** Returns whether a thread is executing one of the tasks. */
    public synchronized boolean isRunning() {
        return running > 0;
    }

    private void finished() {
        List<Runnable> actions = List.of();
        synchronized (this) {
            unfinished--;
            if (unfinished == 0) {
                actions = waiting;
                waiting = List.of();
            }
        }
        actions.forEach(Runnable::run);
    }

    /** Runs an action once no task is pending, immediately if none is. */
    public void whenDone(Runnable then) {
        synchronized (this) {
            if (unfinished > 0) {
                if (waiting.isEmpty()) {
                    waiting = new ArrayList<>();
                }
                waiting.add(then);
                return;
            }
        }
        then.run();
    }
}
