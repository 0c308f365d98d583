package dev.lockstep.raft.runtime.request;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Starts calls whose futures bypass the callback executor of the host or remote client. It serves
 * libraries whose blocking methods may be called on that executor. The calls are marked through the
 * thread that starts them, so the mark also passes through an application's wrapper of a group.
 */
public final class DirectCalls {
    private static final ThreadLocal<@Nullable Boolean> ACTIVE = new ThreadLocal<>();

    private DirectCalls() {}

    /** Starts calls whose futures complete on library threads, where no stage may block. */
    public static <T> T start(Supplier<T> calls) {
        Boolean outer = ACTIVE.get();
        ACTIVE.set(true);
        try {
            return calls.get();
        } finally {
            ACTIVE.set(outer);
        }
    }

    /** Returns whether the current thread is inside {@link #start}. */
    public static boolean isActive() {
        return ACTIVE.get() != null;
    }
}
