package dev.lockstep.raft.runtime.request;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells a codec that it may be decoding a caller's input, so that its limits apply. That holds
 * while a request is validated, and while it runs: a state machine may decode it only then and
 * catch the refusal, which must be the same in every version. A table lifts the mark for its rows,
 * because a refusal of stored data would halt the replica.
 *
 * <p>The mark belongs to the calling thread, because one codec can serve both commands and rows,
 * and the application's wrappers lie between the host and that codec.
 */
public final class UntrustedInput {
    private static final ThreadLocal<boolean[]> CURRENT =
            ThreadLocal.withInitial(() -> new boolean[1]);

    private UntrustedInput() {}

    /** Returns whether this thread has the mark. */
    public static boolean isCurrent() {
        return CURRENT.get()[0];
    }

    /** Sets or lifts the mark, and returns its earlier value, which the caller must restore. */
    public static boolean mark(boolean isUntrusted) {
        boolean[] current = CURRENT.get();
        boolean outer = current[0];
        current[0] = isUntrusted;
        return outer;
    }

    public static <T extends @Nullable Object> T decode(Supplier<T> decoding) {
        boolean outer = mark(true);
        try {
            return decoding.get();
        } finally {
            mark(outer);
        }
    }

    public static void validate(Runnable validation) {
        boolean outer = mark(true);
        try {
            validation.run();
        } finally {
            mark(outer);
        }
    }
}
