package dev.lockstep.raft.coordination.client.callback;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/** A watch, listener, leadership or future, whose callbacks run one at a time and in order. */
public final class CallbackSource {
    /** Each kind has its own limit, so blocked listeners cannot stop the futures they wait for. */
    enum Kind {
        LISTENER,
        FUTURE,
        LEADERSHIP
    }

    final Kind kind;
    final String name;

    /** Tells whether the callback may run for any length of time. */
    final BooleanSupplier isLeading;

    final AtomicLong progress = new AtomicLong();

    private CallbackSource(Kind kind, String name, BooleanSupplier isLeading) {
        this.kind = kind;
        this.name = name;
        this.isLeading = isLeading;
    }

    public static CallbackSource listener(String name) {
        return new CallbackSource(Kind.LISTENER, name, () -> false);
    }

    public static CallbackSource leadership(String election, BooleanSupplier isLeading) {
        return new CallbackSource(Kind.LEADERSHIP, "election " + election, isLeading);
    }

    static CallbackSource future() {
        return new CallbackSource(Kind.FUTURE, "a future", () -> false);
    }

    /** Records that a task which calls the application many times has finished one call. */
    public void progressed() {
        progress.incrementAndGet();
    }
}
