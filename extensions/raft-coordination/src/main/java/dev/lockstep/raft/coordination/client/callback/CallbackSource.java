package dev.lockstep.raft.coordination.client.callback;

import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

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

    /** The origin of the callback that made the call, if this is a future. */
    final @Nullable Object origin;

    /** Set if a thread waits for this future, whose completion runs no application code. */
    volatile boolean awaitedWithoutStages;

    private CallbackSource(Kind kind, String name, BooleanSupplier isLeading) {
        this.kind = kind;
        this.name = name;
        this.isLeading = isLeading;
        RunningCallback caller = kind == Kind.FUTURE ? CallbackThread.currentCallback() : null;
        origin = caller == null ? null : caller.origin;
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
}
