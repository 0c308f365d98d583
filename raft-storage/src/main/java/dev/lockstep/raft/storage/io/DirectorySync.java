package dev.lockstep.raft.storage.io;

import dev.lockstep.raft.concurrent.ManagedFuture;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Syncs a directory, and fails permanently after the first failure: the kernel may have dropped the
 * changes and would report success for the next sync. The directory stays open after the first
 * sync, so that running out of file descriptors cannot fail a later one.
 */
final class DirectorySync implements Closeable {
    private final Path directory;
    private final Opener opener;
    private final ReentrantLock lock = new ReentrantLock();
    private @Nullable IOException failure;
    private @Nullable Opened opened;
    private boolean closed;

    /** Opens the directory. This writes nothing, so a failure may be retried. */
    interface Opener {
        Opened open() throws IOException;
    }

    /** An open directory. */
    interface Opened extends Closeable {
        void force() throws IOException;
    }

    DirectorySync(Path directory, Opener opener) {
        this.directory = directory;
        this.opener = opener;
    }

    /** Syncs. Calls are serialized, so that one concurrent with a failure cannot report success. */
    void run() throws IOException {
        lock.lock();
        try {
            checkUsable();
            sync();
        } finally {
            lock.unlock();
        }
    }

    /** Waits for a running sync. Afterwards another host may own the directory. */
    @Override
    public void close() throws IOException {
        lock.lock();
        try {
            closed = true;
            if (opened != null) {
                opened.close();
                opened = null;
            }
        } finally {
            lock.unlock();
        }
    }

    private void checkUsable() throws IOException {
        if (closed) {
            throw new IOException("cannot sync " + directory + ": its host has stopped");
        }
        IOException before = failure;
        if (before != null) {
            throw new IOException(
                    "an earlier sync of "
                            + directory
                            + " failed. It is unknown which files would survive a crash, and "
                            + "another sync cannot establish that. Repair the disk and restart "
                            + "the host.",
                    before);
        }
    }

    private void sync() throws IOException {
        Opened kept = opened;
        if (kept == null) {
            kept = opener.open();
            opened = kept;
        }
        Throwable why = force(kept);
        if (why != null) {
            IOException failed =
                    why instanceof IOException known
                            ? known
                            : new IOException("the sync of " + directory + " failed: " + why, why);
            failure = failed;
            throw failed;
        }
    }

    /**
     * Syncs on another thread. The caller may be an application thread, whose interrupt would close
     * the channel and leave the outcome unknown.
     *
     * @return the failure, or null on success
     */
    private static @Nullable Throwable force(Opened directory) {
        CompletableFuture<Void> ended = new ManagedFuture<>();
        Runnable forcing =
                () -> {
                    try {
                        directory.force();
                        ended.complete(null);
                    } catch (Throwable e) {
                        IoExecutors.fail(ended, e);
                    }
                };
        if (!IoExecutors.THREADS.writing().test(forcing)) {
            forcing.run(); // no thread could be started
        }
        return IoExecutors.failureOf(ended);
    }
}
