package dev.lockstep.raft.runtime.checkpoint;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * The sync of a file, which another thread may run while the file grows. If none has started it,
 * the thread that awaits it runs it, so it never waits for a busy loop. Thread-safe.
 */
final class BackgroundSync implements Runnable {
    private final Path file;
    private final FutureTask<Path> task;

    BackgroundSync(Path file) {
        this.file = file;
        this.task =
                new FutureTask<>(
                        () -> {
                            FileTrees.syncFile(file);
                            return file;
                        });
    }

    /** Syncs the file, unless that has been started. */
    @Override
    public void run() {
        task.run();
    }

    /** Throws the sync's failure, which the operating system may not report to a later sync. */
    void await() throws IOException {
        task.run();
        try {
            task.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException failure
                    ? failure
                    : new IOException("could not sync " + file, e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while syncing " + file);
        }
    }
}
