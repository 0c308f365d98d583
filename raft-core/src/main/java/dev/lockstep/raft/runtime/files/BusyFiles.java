package dev.lockstep.raft.runtime.files;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;

/**
 * Renames and deletes files that another program may have open for a moment, as virus scanners and
 * indexers do. Windows refuses both meanwhile, so there they are retried. Elsewhere they run once.
 */
public final class BusyFiles {
    /** Whether this JVM runs on Windows. */
    public static final boolean WINDOWS = System.getProperty("os.name", "").startsWith("Windows");

    /** Bounds the delay of a lasting error, which Windows reports in the same way. */
    private static final Duration PATIENCE = WINDOWS ? Duration.ofSeconds(2) : Duration.ZERO;

    private static final long PAUSE_MILLIS = 10;

    private BusyFiles() {}

    interface Operation {
        void run() throws IOException;
    }

    /** Renames a file or directory atomically, replacing a file that has the new name. */
    public static void rename(Path from, Path to) throws IOException {
        retry(() -> Files.move(from, to, StandardCopyOption.ATOMIC_MOVE), PATIENCE);
    }

    /** Deletes a file, if it exists. */
    public static void deleteIfExists(Path file) throws IOException {
        retry(() -> Files.deleteIfExists(file), PATIENCE);
    }

    static void retry(Operation operation, Duration patience) throws IOException {
        for (long pauses = patience.toMillis() / PAUSE_MILLIS; ; pauses--) {
            try {
                operation.run();
                return;
            } catch (FileSystemException e) {
                if (pauses == 0 || !mayBeBusy(e) || !pause()) {
                    throw e;
                }
            }
        }
    }

    /** A sharing violation has no exception class of its own. */
    private static boolean mayBeBusy(FileSystemException e) {
        return e instanceof AccessDeniedException || e.getClass() == FileSystemException.class;
    }

    private static boolean pause() {
        try {
            Thread.sleep(PAUSE_MILLIS);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
