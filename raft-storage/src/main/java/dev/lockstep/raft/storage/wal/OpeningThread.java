package dev.lockstep.raft.storage.wal;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.concurrent.PlatformThread;
import dev.lockstep.raft.spi.LogStore;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/**
 * Opens a log on a thread of its own. An interrupt of the application's thread would close the file
 * channel in use, which recovery could mistake for a failing disk or a corrupt file.
 */
public final class OpeningThread {
    private OpeningThread() {}

    /**
     * Waits for the open to end even when interrupted, so that the directory is unlocked on
     * failure.
     *
     * @throws InterruptedIOException if the caller is interrupted; its flag stays set
     */
    public static LogStore open(Callable<LogStore> opening) throws IOException {
        if (Thread.currentThread().isInterrupted()) {
            throw interrupted();
        }
        CompletableFuture<LogStore> result = new ManagedFuture<>();
        Runnable task =
                () -> {
                    try {
                        result.complete(opening.call());
                    } catch (Throwable e) {
                        result.completeExceptionally(e);
                    }
                };
        PlatformThread.newDaemon("lockstep-wal-open", task).start();
        LogStore store = join(result);
        if (Thread.interrupted()) {
            try (store) {
                throw interrupted();
            } finally {
                Thread.currentThread().interrupt();
            }
        }
        return store;
    }

    private static LogStore join(CompletableFuture<LogStore> result) throws IOException {
        try {
            return result.join();
        } catch (CompletionException e) {
            if (e.getCause() != null) {
                appendCaller(e.getCause());
            }
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            if (e.getCause() instanceof RuntimeException failure) {
                throw failure;
            }
            if (e.getCause() instanceof Error failure) {
                throw failure;
            }
            throw e;
        }
    }

    private static void appendCaller(Throwable failure) {
        failure.setStackTrace(
                Stream.of(failure, new Throwable())
                        .flatMap(each -> Stream.of(each.getStackTrace()))
                        .toArray(StackTraceElement[]::new));
    }

    private static InterruptedIOException interrupted() {
        return new InterruptedIOException(
                "the thread was interrupted while starting the host. No data is lost, and the host"
                        + " can be started again.");
    }
}
