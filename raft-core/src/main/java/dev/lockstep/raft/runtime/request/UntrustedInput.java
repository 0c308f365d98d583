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
    private static final ThreadLocal<UntrustedInput> CURRENT =
            ThreadLocal.withInitial(UntrustedInput::new);

    private boolean isMarked;

    private UntrustedInput() {}

    /** Returns whether this thread has the mark. */
    public static boolean isCurrent() {
        return CURRENT.get().isMarked;
    }

    /** Sets or lifts the mark, and returns its earlier value, which the caller must restore. */
    public static boolean mark(boolean isUntrusted) {
        return CURRENT.get().set(isUntrusted);
    }

    /** Returns this thread's mark, for a loop that sets it often. */
    public static UntrustedInput ofCurrentThread() {
        return CURRENT.get();
    }

    /** Like {@link #mark}. Only the thread of this mark may call it. */
    public boolean set(boolean isUntrusted) {
        boolean outer = isMarked;
        isMarked = isUntrusted;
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
        UntrustedInput current = CURRENT.get();
        boolean outer = current.set(true);
        try {
            validation.run();
        } finally {
            current.set(outer);
        }
    }
}
