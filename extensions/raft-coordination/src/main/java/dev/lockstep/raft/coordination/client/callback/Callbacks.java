package dev.lockstep.raft.coordination.client.callback;

import dev.lockstep.raft.spi.Workers;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Runs application code in the order of submission. Thread-safe. */
public interface Callbacks extends Executor {
    /** The interval at which callbacks are timed. A task that has many to run yields after it. */
    long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    String DELAY_ADVICE =
            "Move the work of callbacks to an executor. If they are thread-safe and take over 200 ms,"
                    + " you can instead set callbackOverlap (Spring:"
                    + " lockstep.coordination.callback-overlap) to WHEN_SLOW";

    /**
     * Uses daemon threads, or a single loop if a simulation supplies the workers.
     *
     * @param later runs a task after a tick, on a thread that exists already
     */
    static Callbacks create(
            String name, @Nullable Workers workers, OverlapPolicy policy, Executor later) {
        return workers == null
                ? new CallbackThreads(name, policy).retrying(later, Thread::start)
                : new CallbackLoop(workers.loop(name));
    }

    /** Runs a task after the earlier tasks of its source have returned. */
    void execute(CallbackSource source, Runnable task);

    /** Runs a task that completes a future. */
    @Override
    default void execute(Runnable task) {
        execute(CallbackSource.future(), task);
    }

    /**
     * Lets other tasks run, if the current thread is in a callback and is about to wait for one.
     *
     * @param source the source of the awaited task
     * @return false if the wait would keep the task from running
     */
    boolean prepareToWait(CallbackSource source);

    /** Records that permits with a hold time were granted to callbacks, or that they have ended. */
    default void countHolds(long maxHoldNanos, int change) {}

    /** Returns the total time during which some callback was waiting for others. */
    default long delayedNanos() {
        return 0;
    }

    /** Ends idle threads. Later tasks still run. */
    void close();
}
