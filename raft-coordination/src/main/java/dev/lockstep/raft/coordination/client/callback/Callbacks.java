package dev.lockstep.raft.coordination.client.callback;

import dev.lockstep.raft.spi.Workers;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Runs application code in the order of submission. Thread-safe. */
public interface Callbacks extends Executor {
    /** The interval at which callbacks are timed. A task that has many to run yields after it. */
    long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Uses daemon threads, or a single loop if a simulation supplies the workers. */
    static Callbacks create(String name, @Nullable Workers workers, OverlapPolicy policy) {
        return workers == null
                ? new CallbackThreads(name, policy)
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

    /** Ends idle threads. Later tasks still run. */
    void close();
}
