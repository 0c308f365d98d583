package dev.lockstep.raft.concurrent;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Tells apart the callbacks that run on one thread, so that one cannot re-enter another's lock. */
public final class CallbackTask {
    private static final ThreadLocal<@Nullable Object> CURRENT = new ThreadLocal<>();

    private CallbackTask() {}

    /** Returns an object that identifies the innermost task of this thread, if it runs one. */
    public static @Nullable Object current() {
        return CURRENT.get();
    }

    /** Runs application code as a task of its own. */
    public static <T extends @Nullable Object> T call(Supplier<T> task) {
        Object outer = CURRENT.get();
        CURRENT.set(new Object());
        try {
            return task.get();
        } finally {
            CURRENT.set(outer);
        }
    }

    public static void run(Runnable task) {
        boolean unused =
                call(
                        () -> {
                            task.run();
                            return true;
                        });
    }
}
