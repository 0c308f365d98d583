package dev.lockstep.raft.runtime.request;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.lockstep.raft.model.Payload;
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
    private static final ThreadLocal<@Nullable Payload> REQUEST = new ThreadLocal<>();

    private UntrustedInput() {}

    /**
     * Names the command or query that this thread runs, or null at its end. A state machine that
     * decodes it only then may catch the refusal, which must thus be the same in every version.
     */
    public static void running(@Nullable Payload request) {
        REQUEST.set(request);
    }

    /** Returns whether the data is small enough to be a part of the running request. */
    public static boolean fitsRequest(Payload data) {
        Payload request = REQUEST.get();
        return request != null && data.size() <= request.size();
    }

    /** Returns whether the running request contains the data. */
    public static boolean isInRequest(Payload data) {
        Payload request = REQUEST.get();
        return request != null
                && new String(request.toByteArray(), ISO_8859_1)
                        .contains(new String(data.toByteArray(), ISO_8859_1));
    }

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
