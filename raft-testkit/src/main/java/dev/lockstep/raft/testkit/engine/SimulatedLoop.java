package dev.lockstep.raft.testkit.engine;

import dev.lockstep.raft.spi.EventLoop;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Runs tasks in virtual time, one at a time and in submission order, each after a small random
 * delay. Timers join the same queue when they are due. This class is not thread-safe.
 */
public final class SimulatedLoop implements EventLoop {
    private final SimulatedProcess process;
    private final VirtualTime time;
    private final String kind;
    private final ArrayDeque<Runnable> ready = new ArrayDeque<>();
    private final Runnable turn = this::turn;

    /** The time spent by the last task, which delays the next one. */
    private long debtNanos;

    private final boolean runsStateMachines;

    /** The task that is sleeping, which blocks the queued ones. */
    private @Nullable Coroutine sleeping;

    private boolean turnPlanned;
    private boolean closed;

    SimulatedLoop(SimulatedProcess process, String name) {
        this.process = process;
        this.time = process.time();
        this.kind = name;
        this.runsStateMachines =
                name.startsWith("apply") || name.startsWith("query") || name.startsWith("snapshot");
    }

    @Override
    public void execute(Runnable task) {
        if (!closed && process.alive()) {
            ready.add(task);
            wake();
        }
    }

    @Override
    public Cancellation at(long deadlineNanos, Runnable task) {
        Timer timer = new Timer(task);
        long due = process.clock().whenShows(deadlineNanos) + process.timerLateNanos();
        time.at(
                due,
                "timer",
                process.number(),
                () -> {
                    if (timer.task != null) {
                        execute(timer);
                    }
                });
        return timer;
    }

    @Override
    public boolean inLoop() {
        return process.isRunning(this);
    }

    /**
     * Runs the queued tasks immediately and closes the loop. If called from the loop, it discards
     * them instead.
     */
    @Override
    public void close() {
        closed = true;
        if (!inLoop()) {
            finishSleepingTask();
            while (process.alive() && !ready.isEmpty()) {
                Runnable task = ready.remove();
                process.runIn(this, canSleep() ? new Coroutine(task)::finish : task);
            }
        }
        ready.clear();
    }

    /** Runs the rest of a sleeping task at once, which releases its thread. */
    void finishSleepingTask() {
        Coroutine task = sleeping;
        sleeping = null;
        if (task != null) {
            process.runIn(this, task::finish);
        }
    }

    private boolean canSleep() {
        return runsStateMachines && time.isSleepAllowed();
    }

    /** Schedules the next task unless one is scheduled, none is ready or the process is paused. */
    void wake() {
        if (!turnPlanned && (sleeping != null || !ready.isEmpty()) && !process.paused()) {
            turnPlanned = true;
            long due = time.now() + debtNanos + process.handOffNanos();
            time.at(due, kind, process.number(), turn);
        }
    }

    private void turn() {
        turnPlanned = false;
        if (!process.alive() || process.paused()) {
            return;
        }
        if (sleeping != null) {
            resume(sleeping);
        } else if (ready.isEmpty()) {
            return;
        } else if (canSleep()) {
            resume(new Coroutine(ready.remove()));
        } else {
            process.runIn(this, ready.remove());
        }
        debtNanos = time.spent();
        wake();
    }

    private void resume(Coroutine task) {
        sleeping = null;
        turnPlanned = true; // a task that posts to its own loop must not shorten its sleep
        process.runIn(this, task::resume);
        if (task.isDone()) {
            turnPlanned = false;
        } else {
            sleeping = task;
            time.at(time.now() + task.sleepNanos(), kind, process.number(), turn);
        }
    }

    private static final class Timer implements Cancellation, Runnable {
        private @Nullable Runnable task;

        Timer(Runnable task) {
            this.task = task;
        }

        @Override
        public void run() {
            Runnable due = task;
            task = null;
            if (due != null) {
                due.run();
            }
        }

        @Override
        public void cancel() {
            task = null;
        }
    }
}
