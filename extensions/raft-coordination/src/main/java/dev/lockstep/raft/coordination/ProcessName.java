package dev.lockstep.raft.coordination;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/** The default name of a client that is not a member. */
final class ProcessName {
    static final String VALUE = ProcessHandle.current().pid() + "@" + hostName();

    private ProcessName() {}

    /** Avoids {@code InetAddress.getLocalHost}, which can block for seconds on a DNS lookup. */
    private static String hostName() {
        try {
            return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
        } catch (IOException e) {
            String name = System.getenv("HOSTNAME");
            return name != null
                    ? name
                    : Objects.requireNonNullElse(System.getenv("COMPUTERNAME"), "unknown");
        }
    }
}
