package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.spi.Clock;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A serial executor for one group's state machine. Each task happens-before the next, even if the
 * queue moves to another thread. Thread-safe.
 */
public final class ApplyQueue implements Executor {
    /** A turn yields to other groups after this many tasks or {@link #TURN_NANOS}. */
    private static final int MAX_TASKS_PER_TURN = 16;

    private static final long TURN_NANOS = 2_000_000;

    /** A queue whose turns repeatedly take this long delays other groups noticeably. */
    private static final long LONG_TURN_NANOS = 20_000_000;

    private static final int LONG_TURNS_WHEN_SLOW = 3;

    private final GroupId group;
    private final ConcurrentLinkedQueue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /** Whether the queue is scheduled or running. */
    private final AtomicBoolean isDue = new AtomicBoolean();

    private final Clock clock;
    private final QueryLoops.Share queryThreads;
    private final ApplyLoad load = new ApplyLoad();
    private volatile ApplyScheduler scheduler;

    /** Not volatile: a thread only compares it with itself, and sees its own writes. */
    private @Nullable Thread runner;

    /** Incremented at the start and end of each turn, so it is odd during one. */
    private volatile int turns;

    /** The value of {@link #turns} at the last check. */
    private volatile int seen;

    /** Consecutive checks, after the first, that found the same turn without progress. */
    private volatile int slowChecks;

    /** The number of commands applied at the last check. */
    private long seenCommands;

    /** The number of consecutive long turns. */
    private volatile int longTurns;

    /** When the queue was scheduled, and the scheduler's count of turns at that time. */
    private long dueNanos;

    private int dueTurn;

    /** The task that precedes all others after a pause. */
    private @Nullable Runnable interrupted;

    /** Set from the request for a pause to the end of that turn. */
    private @Nullable Consumer<Runnable> pauseTimer;

    private final AtomicBoolean paused = new AtomicBoolean();
    private volatile boolean pausesEnded;

    ApplyQueue(
            GroupId group, ApplyScheduler scheduler, QueryLoops.Share queryThreads, Clock clock) {
        this.group = group;
        this.scheduler = scheduler;
        this.queryThreads = queryThreads;
        this.clock = clock;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        schedule();
    }

    /** Adds a task that runs after the next call to {@link #start} or {@link #execute}. */
    public void enqueue(Runnable task) {
        tasks.add(task);
    }

    /** Schedules the tasks that were enqueued. */
    public void start() {
        if (!tasks.isEmpty()) {
            schedule();
        }
    }

    private void schedule() {
        if (!isDue.get() && isDue.compareAndSet(false, true)) {
            requestTurn();
        }
    }

    private void requestTurn() {
        dueNanos = clock.nanoTime();
        dueTurn = scheduler.turns();
        load.longStepStarted(dueNanos);
        scheduler.add(this);
    }

    /**
     * Frees the thread for other groups once the calling task returns.
     *
     * @param rest runs before all queued tasks when the pause ends
     * @param timer receives the action that ends the pause
     */
    void pause(Runnable rest, Consumer<Runnable> timer) {
        interrupted = rest;
        pauseTimer = timer;
    }

    void endPauses() {
        pausesEnded = true;
        resume();
    }

    private void resume() {
        if (paused.compareAndSet(true, false)) {
            requestTurn();
        }
    }

    /** Runs one turn. An exception propagates to the loop, and the remaining tasks run later. */
    void run() {
        int turn = turns + 1;
        turns = turn;
        runner = Thread.currentThread();
        try {
            long begunNanos = clock.nanoTime();
            long tookNanos = 0;
            load.turnStarted(begunNanos - dueNanos, scheduler.turns() - dueTurn, begunNanos);
            for (int i = 0; i < MAX_TASKS_PER_TURN; i++) {
                Runnable task = interrupted == null ? tasks.poll() : interrupted;
                interrupted = null;
                if (task == null) {
                    break;
                }
                task.run();
                tookNanos = clock.nanoTime() - begunNanos;
                if (tookNanos >= TURN_NANOS || pauseTimer != null) {
                    break;
                }
            }
            longTurns = tookNanos < LONG_TURN_NANOS ? 0 : longTurns + 1;
        } finally {
            runner = null;
            turns = turn + 1;
            endTurn();
        }
    }

    private void endTurn() {
        Consumer<Runnable> timer = pauseTimer;
        if (timer == null) {
            isDue.set(false);
            start();
            return;
        }
        pauseTimer = null;
        paused.set(true);
        if (pausesEnded) {
            resume();
        } else {
            timer.accept(this::resume);
        }
    }

    /**
     * Returns whether the same turn has been running since the last check, or the running turn
     * follows several long ones. Called by one thread.
     */
    boolean checkSlow() {
        int now = turns;
        boolean isSame = now % 2 != 0 && now == seen;
        long commands = load.commands();
        boolean isBusy = commands != seenCommands || load.isBusyCapturing(clock.nanoTime());
        slowChecks = isSame && !isBusy ? slowChecks + 1 : 0;
        seenCommands = commands;
        seen = now;
        return isSame || (now % 2 != 0 && longTurns >= LONG_TURNS_WHEN_SLOW);
    }

    boolean hadLongTurn() {
        return longTurns > 0;
    }

    public QueryLoops.Share queryThreads() {
        return queryThreads;
    }

    public ApplyLoad load() {
        return load;
    }

    /** Returns how many check intervals the current turn has made no progress. */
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
