package dev.lockstep.raft.runtime.subscription;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts a subscription, so that the Spring starter keeps the JVM running. Thread-safe. */
public final class OpenSubscription {
    private static final AtomicInteger COUNT = new AtomicInteger();

    private final AtomicBoolean ended = new AtomicBoolean();

    /** Counts one subscription until {@link #end}. */
    public OpenSubscription() {
        COUNT.incrementAndGet();
    }

    /** Returns whether any local or remote group in this JVM has a subscription. */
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
