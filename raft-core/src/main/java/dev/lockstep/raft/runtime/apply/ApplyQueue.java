package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.spi.Clock;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A serial executor for one group's state machine. Each task happens-before the next, even if the
 * queue moves to another thread. Thread-safe.
 */
public final class ApplyQueue implements Executor {
    /** A turn yields to other groups after this many tasks or {@link #TURN_NANOS}. */
    private static final int MAX_TASKS_PER_TURN = 16;

    private static final long TURN_NANOS = 2_000_000;

    private final GroupId group;
    private final ConcurrentLinkedQueue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /** Whether the queue is scheduled or running. */
    private final AtomicBoolean isDue = new AtomicBoolean();

    private final Clock clock;
    private volatile ApplyScheduler scheduler;

    /** Not volatile: a thread only compares it with itself, and sees its own writes. */
    private @Nullable Thread runner;

    /** Incremented at the start and end of each turn, so it is odd during one. */
    private volatile int turns;

    /** The value of {@link #turns} at the last check. */
    private volatile int seen;

    /** Consecutive checks, after the first, that found the same turn running. */
    private volatile int slowChecks;

    ApplyQueue(GroupId group, ApplyScheduler scheduler, Clock clock) {
        this.group = group;
        this.scheduler = scheduler;
        this.clock = clock;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        schedule();
    }

    private void schedule() {
        if (!isDue.get() && isDue.compareAndSet(false, true)) {
            scheduler.add(this);
        }
    }

    /** Runs one turn. An exception propagates to the loop, and the remaining tasks run later. */
    void run() {
        int turn = turns + 1;
        turns = turn;
        runner = Thread.currentThread();
        try {
            long begunNanos = clock.nanoTime();
            for (int i = 0; i < MAX_TASKS_PER_TURN; i++) {
                Runnable task = tasks.poll();
                if (task == null) {
                    break;
                }
                task.run();
                if (clock.nanoTime() - begunNanos >= TURN_NANOS) {
                    break;
                }
            }
        } finally {
            runner = null;
            turns = turn + 1;
            isDue.set(false);
            if (!tasks.isEmpty()) {
                schedule();
            }
        }
    }

    /**
     * Returns whether the same turn has been running since the last check. Called by one thread.
     */
    boolean checkSlow() {
        int now = turns;
        boolean isSame = now % 2 != 0 && now == seen;
        slowChecks = isSame ? slowChecks + 1 : 0;
        seen = now;
        return isSame;
    }

    /** Returns how many check intervals the current turn has lasted. */
    int slowChecks() {
        return turns == seen ? slowChecks : 0;
    }

    /** Moves the queue to another scheduler, starting with its next turn. */
    void moveTo(ApplyScheduler other) {
        scheduler = other;
    }

    public boolean isRunningOnCurrentThread() {
        return runner == Thread.currentThread();
    }

    GroupId group() {
        return group;
    }

    public ApplyScheduler scheduler() {
        return scheduler;
    }
}
