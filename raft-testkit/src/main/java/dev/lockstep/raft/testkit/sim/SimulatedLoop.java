package dev.lockstep.raft.testkit.sim;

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

    private boolean turnPlanned;
    private boolean closed;

    SimulatedLoop(SimulatedProcess process, String name) {
        this.process = process;
        this.time = process.time();
        this.kind = name;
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
            while (process.alive() && !ready.isEmpty()) {
                process.runIn(this, ready.remove());
            }
        }
        ready.clear();
    }

    /** Schedules the next task unless one is scheduled, none is ready or the process is paused. */
    void wake() {
        if (!turnPlanned && !ready.isEmpty() && !process.paused()) {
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
        Runnable task = ready.poll();
        if (task != null) {
            process.runIn(this, task);
            debtNanos = time.spent();
            wake();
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
