package dev.lockstep.raft.node;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Runs steps one at a time, on whichever of the submitting threads finds no other at work. Unlike a
 * lock, it never makes a thread of the host wait for a caller. Thread-safe.
 */
final class SerialSteps {
    /** Bounds the work that one thread does for the others. */
    private static final int STEPS_PER_TURN = 1024;

    private final Queue<Runnable> steps = new ConcurrentLinkedQueue<>();
    private final AtomicReference<@Nullable Thread> runner = new AtomicReference<>();
    private final Runnable afterSteps;
    private final Executor callbacks;

    /** Confined to the steps. */
    private final List<Runnable> deferred = new ArrayList<>();

    /** Creates a queue that runs {@code afterSteps} as the last step of each batch. */
    SerialSteps(Runnable afterSteps, Executor callbacks) {
        this.afterSteps = afterSteps;
        this.callbacks = callbacks;
    }

    void submit(Runnable step) {
        steps.add(step);
        run();
    }

    /** Returns whether the caller is a step, which must not run the application's callbacks. */
    boolean isCurrent() {
        return Thread.currentThread().equals(runner.get());
    }

    /** Passes a task to the callback threads after the current steps. */
    void defer(Runnable callback) {
        deferred.add(callback);
    }

    private void run() {
        List<Runnable> due = new ArrayList<>(0);
        int left = STEPS_PER_TURN;
        while (left > 0 && !steps.isEmpty() && runner.compareAndSet(null, Thread.currentThread())) {
            try {
                for (; left > 0 && !steps.isEmpty(); left--) {
                    steps.remove().run();
                }
                afterSteps.run();
                due.addAll(deferred);
                deferred.clear();
            } finally {
                runner.set(null);
            }
        }
        if (left == 0) {
            callbacks.execute(this::run);
        }
        due.forEach(callbacks::execute);
    }
}
