package dev.lockstep.raft.testkit.engine;

import dev.lockstep.raft.testkit.logging.QuietLogging;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * A task that can be suspended in mid-call. It borrows a thread for its stack, but that thread runs
 * only while the caller of {@link #resume} waits, so the simulation stays sequential and
 * deterministic.
 */
final class Coroutine {
    private static final ThreadLocal<@Nullable Coroutine> CURRENT = new ThreadLocal<>();
    private static final Executor THREADS =
            Executors.newCachedThreadPool(
                    work -> {
                        Thread thread = new Thread(work, "simulated-task");
                        thread.setDaemon(true);
                        return thread;
                    });

    private final Runnable task;
    private final Semaphore resumed = new Semaphore(0);
    private final Semaphore yielded = new Semaphore(0);
    private final boolean quiet = QuietLogging.isQuiet();
    private boolean started;
    private boolean done;
    private long sleepNanos;
    private @Nullable Throwable failure;

    Coroutine(Runnable task) {
        this.task = task;
    }

    /** Returns the coroutine that the calling thread runs, or null. */
    static @Nullable Coroutine current() {
        return CURRENT.get();
    }

    /** Runs the task until it sleeps or ends, and rethrows what it throws. */
    void resume() {
        if (started) {
            resumed.release();
        } else {
            started = true;
            THREADS.execute(this::run);
        }
        yielded.acquireUninterruptibly();
        if (failure instanceof Error error) {
            throw error;
        } else if (failure != null) {
            throw new SimulationError("a task threw", failure);
        }
    }

    /** Runs the rest of the task, skipping its sleeps. */
    void finish() {
        while (!done) {
            resume();
        }
    }

    /** Suspends the task until the next {@link #resume}. Called by the task. */
    void sleep(long nanos) {
        sleepNanos = nanos;
        yielded.release();
        resumed.acquireUninterruptibly();
    }

    boolean isDone() {
        return done;
    }

    /** Returns the duration of the current sleep. */
    long sleepNanos() {
        return sleepNanos;
    }

    private void run() {
        CURRENT.set(this);
        QuietLogging.setQuiet(quiet);
        try {
            task.run();
        } catch (Throwable e) {
            failure = e;
        } finally {
            CURRENT.remove();
            done = true;
            yielded.release();
        }
    }
}
