package dev.lockstep.raft.storage.io;

import java.nio.file.OpenOption;

/**
 * Looks up the JDK's {@code O_DIRECT} option by reflection. It is in {@code jdk.unsupported}, which
 * causes compiler warnings and may be absent from a runtime image.
 */
final class DirectOption {
    private DirectOption() {}

    /**
     * @throws UnsupportedOperationException if the JDK lacks the option
     */
    static OpenOption find() {
        try {
            return (OpenOption)
                    Class.forName("com.sun.nio.file.ExtendedOpenOption")
                            .getField("DIRECT")
                            .get(null);
        } catch (ReflectiveOperationException | LinkageError e) {
            throw new UnsupportedOperationException("this JDK does not support direct I/O", e);
        }
    }
}
