package dev.lockstep.raft.storage.io;

import dev.lockstep.raft.runtime.files.BusyFiles;
import java.nio.file.OpenOption;

/**
 * Looks up the JDK's {@code O_DIRECT} option by reflection. It is in {@code jdk.unsupported}, which
 * causes compiler warnings and may be absent from a runtime image.
 */
final class DirectOption {
    private DirectOption() {}

    /**
     * @throws UnsupportedOperationException if the JDK lacks the option, or runs on Windows
     */
    static OpenOption find() {
        return find(BusyFiles.WINDOWS);
    }

    static OpenOption find(boolean windows) {
        if (windows) {
            // The leaked handle keeps the file from being replaced or removed until the JVM ends.
            throw new UnsupportedOperationException(
                    "on Windows the JDK leaks a handle for each file opened for direct I/O");
        }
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
