package dev.lockstep.raft.runtime.request;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells a codec that it decodes a caller's command or query, which a host can still refuse. Limits
 * against hostile input apply only then: a refusal of stored data would halt the replica.
 *
 * <p>The mark belongs to the calling thread, because one codec can serve both commands and rows,
 * and the application's wrappers lie between the host and that codec.
 */
public final class UntrustedInput {
    private static final ThreadLocal<Boolean> CURRENT = ThreadLocal.withInitial(() -> false);

    private UntrustedInput() {}

    /** Returns whether this thread is within {@link #decode} or {@link #validate}. */
    public static boolean isCurrent() {
        return CURRENT.get();
    }

    public static <T extends @Nullable Object> T decode(Supplier<T> decoding) {
        Boolean outer = CURRENT.get();
        CURRENT.set(true);
        try {
            return decoding.get();
        } finally {
            CURRENT.set(outer);
        }
    }

    public static void validate(Runnable validation) {
        boolean unused =
                decode(
                        () -> {
                            validation.run();
                            return true;
                        });
    }
}
