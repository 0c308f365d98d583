package dev.lockstep.raft.runtime;

import dev.lockstep.raft.spi.EventLoop;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A loop that runs its tasks only when the test says so. Any thread may add a task. */
public final class ManualLoop implements EventLoop {
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final ArrayDeque<Runnable> timers = new ArrayDeque<>();

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
    }

    public void runAll() {
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
        }
    }

    public boolean isIdle() {
        return tasks.isEmpty();
    }

    @Override
    public Cancellation at(long deadlineNanos, Runnable task) {
        timers.addLast(task);
        return () -> timers.remove(task);
    }

    /** Runs all timers, regardless of their deadlines. */
    public void fireTimers() {
        tasks.addAll(timers);
        timers.clear();
        runAll();
    }

    @Override
    public boolean inLoop() {
        return true;
    }

    @Override
    public void close() {}
}
