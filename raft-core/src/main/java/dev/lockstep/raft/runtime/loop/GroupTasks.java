package dev.lockstep.raft.runtime.loop;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Counts one group's tasks on a shared loop, so that a caller can wait for that group alone.
 * Thread-safe.
 */
public final class GroupTasks implements Executor {
    private final Executor loop;
    private List<Runnable> waiting = List.of();
    private int unfinished;
    private int running;

    public GroupTasks(Executor loop) {
        this.loop = loop;
    }

    @Override
    public void execute(Runnable task) {
        synchronized (this) {
            unfinished++;
        }
        try {
            loop.execute(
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
