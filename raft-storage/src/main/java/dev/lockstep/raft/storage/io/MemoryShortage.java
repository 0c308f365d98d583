package dev.lockstep.raft.storage.io;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Recognizes and explains failures that the JVM's memory limits cause. */
public final class MemoryShortage {
    private static final int MAX_CAUSES = 8;

    private MemoryShortage() {}

    public static @Nullable OutOfMemoryError causeOf(Throwable failure) {
        Throwable cause = failure;
        for (int i = 0; cause != null && i < MAX_CAUSES; i++, cause = cause.getCause()) {
            if (cause instanceof OutOfMemoryError error) {
                return error;
            }
        }
        return null;
    }

    public static String describe(OutOfMemoryError error) {
        String message = String.valueOf(error.getMessage()).toLowerCase(Locale.ROOT);
        String limit = "-Xmx";
        if (message.contains("direct")) {
            limit = "-XX:MaxDirectMemorySize (to at least 10M)";
        } else if (message.contains("thread")) {
            limit = "the process's memory or thread limit";
        }
        return "the JVM ran out of memory ("
                + error
                + "). Acknowledged writes are safe. Raise "
                + limit
                + " and restart";
    }
}
