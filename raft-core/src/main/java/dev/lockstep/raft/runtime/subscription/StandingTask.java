package dev.lockstep.raft.runtime.subscription;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts a subscription, watch or candidate, so that the Spring starter keeps the JVM running.
 * Thread-safe.
 */
public final class StandingTask {
    private static final AtomicInteger COUNT = new AtomicInteger();

    private final AtomicBoolean ended = new AtomicBoolean();

    /** Counts one task until {@link #end}. */
    public StandingTask() {
        COUNT.incrementAndGet();
    }

    /** Returns whether this JVM has any. */
    public static boolean exists() {
        return COUNT.get() > 0;
    }

    /** Stops counting. Later calls have no effect. */
    public void end() {
        if (!ended.getAndSet(true)) {
            COUNT.decrementAndGet();
        }
    }
}
