package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.spi.PrivateFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * A record of an operation on a directory, kept for operators. Hosts do not read it.
 *
 * @param text the time, the user and the operation, on one or more lines
 */
record AuditRecord(String text) {
    static final String FILE = "audit";

    /** Creates a record prefixed with the current time, user and machine. */
    static AuditRecord now(String what) {
        return new AuditRecord(
                Instant.now().truncatedTo(ChronoUnit.SECONDS)
                        + " "
                        + System.getProperty("user.name", "unknown")
                        + " on "
                        + machine()
                        + ": "
                        + what);
    }

    /** Appends the record to the directory's audit file and syncs the file. */
    void appendTo(Path directory) throws IOException {
        try (FileChannel file =
                PrivateFiles.open(
                        directory.resolve(FILE),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.APPEND)) {
            ByteBuffer line = ByteBuffer.wrap((text + "\n").getBytes(StandardCharsets.UTF_8));
            while (line.hasRemaining()) {
                file.write(line);
            }
            file.force(true);
        }
    }

    private static String machine() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return "an unknown machine";
        }
    }
}
