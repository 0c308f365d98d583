package dev.lockstep.raft.storage.io;

import dev.lockstep.raft.runtime.files.DescriptorShortage;
import dev.lockstep.raft.runtime.logging.Loggers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;

/**
 * Repeats the opening of a file while the process has no free file descriptor. Such a failure
 * changes nothing and says nothing about the disk. Writes and syncs are never repeated.
 * Thread-safe.
 */
final class DescriptorWait {
    private static final Logger LOG = Loggers.of(DescriptorWait.class);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final int ATTEMPTS_PER_WARNING = 1500;
    private static final String REMEDY =
            "The disk is not at fault and no data is lost. Close files or sockets in the process,"
                    + " or raise its limit (ulimit -n).";

    private final Path directory;
    private volatile boolean enabled;

    /** An operation that needs a descriptor and has no effect if it gets none. */
    interface Opening<T> {
        T open() throws IOException;
    }

    DescriptorWait(Path directory) {
        this.directory = directory;
        DescriptorShortage.load();
    }

    /** Makes later shortages wait. Until then they fail, so that a start cannot hang. */
    void enable() {
        enabled = true;
    }

    <T> T open(Opening<T> opening) throws IOException {
        for (long attempt = 0; ; attempt++) {
            try {
                T opened = opening.open();
                if (attempt > 0) {
                    LOG.info("File descriptors are free again; storage in {} resumes", directory);
                }
                return opened;
            } catch (IOException e) {
                if (!DescriptorShortage.isCauseOf(e)) {
                    throw e;
                }
                if (!enabled || Thread.currentThread().isInterrupted()) {
                    throw new IOException(
                            "the process has no free file descriptor (" + e + "). " + REMEDY, e);
                }
                if (attempt % ATTEMPTS_PER_WARNING == 0) {
                    LOG.warn(
                            "Storage in {} waits, because the process has no free file descriptor."
                                    + " {} It then resumes by itself.",
                            directory,
                            REMEDY);
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }
}
