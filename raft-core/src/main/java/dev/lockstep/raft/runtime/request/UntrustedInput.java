package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells a codec that it may be decoding a caller's input, so that its limits apply. That holds
 * while a request is validated, and while it runs: a state machine may decode it only then and
 * catch the refusal, which must be the same in every version. A table lifts the mark for its rows,
 * because a refusal of stored data would halt the replica.
 *
 * <p>A codec that was created for commands or queries sets the mark itself, because applications
 * also parse their own input with it. It does not if the thread {@link #readsStoredData}.
 *
 * <p>The mark belongs to the calling thread, because one codec can serve both commands and rows,
 * and the application's wrappers lie between the host and that codec.
 */
public final class UntrustedInput {
    private static final ThreadLocal<boolean[]> CURRENT =
            ThreadLocal.withInitial(() -> new boolean[1]);

    private static final ThreadLocal<boolean[]> STORED =
            ThreadLocal.withInitial(() -> new boolean[1]);

    private UntrustedInput() {}

    /** Returns whether this thread decodes a table's row or a snapshot. */
    public static boolean readsStoredData() {
        return STORED.get()[0];
    }

    /**
     * Sets {@link #readsStoredData}, and returns its earlier value, which the caller must restore.
     */
    public static boolean markStored(boolean isStored) {
        boolean[] stored = STORED.get();
        boolean outer = stored[0];
        stored[0] = isStored;
        return outer;
    }

    /** Restores a snapshot, which may hold values that a codec for commands has written. */
    public static void restore(StateMachine machine, DataInputStream in) throws IOException {
        boolean outer = markStored(true);
        try {
            machine.restore(in);
        } finally {
            markStored(outer);
        }
    }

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
