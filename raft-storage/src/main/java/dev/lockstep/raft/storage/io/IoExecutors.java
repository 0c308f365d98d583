package dev.lockstep.raft.storage.io;

import dev.lockstep.raft.concurrent.PlatformThread;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The executors for I/O that does not have to run on the log writer thread.
 *
 * <p>Outside a simulation, each preparing task gets a {@code lockstep-wal-prepare} thread. The
 * {@code lockstep-wal-write} pool writes batches of 128 KiB or more, and runs directory syncs,
 * which a caller's interrupt must not abort. All hosts share that pool, and its threads end after
 * an idle minute.
 *
 * @param preparing preallocates segments, reads ahead and writes the peers file
 * @param writing writes a batch while the next is filled; if it returns false, the log writer
 *     thread writes the batch after filling the next
 * @param minHandoffBytes the smallest batch that is worth handing to another thread
 */
public record IoExecutors(Executor preparing, Predicate<Runnable> writing, int minHandoffBytes) {
    /** Real threads, shared by all logs. Pooled writers exit after a minute of idleness. */
    public static final IoExecutors THREADS =
            new IoExecutors(IoExecutors::startThread, IoExecutors::writeInThread, 128 << 10);

    private static final Executor WRITERS =
            Executors.newCachedThreadPool(
                    work -> PlatformThread.newDaemon("lockstep-wal-write", work));

    /** Returns executors that write batches on the calling thread, in a deterministic order. */
    public static IoExecutors none(Executor preparing) {
        return new IoExecutors(preparing, work -> false, 0);
    }

    /**
     * Fails the future of a background task. That allocates, so this method waits while the heap is
     * full: otherwise the thread that awaits the future would block forever.
     */
    public static void fail(CompletableFuture<?> future, Throwable cause) {
        while (true) {
            try {
                future.completeExceptionally(cause);
                return;
            } catch (OutOfMemoryError e) {
                // Retry at once: each attempt already waits for a full garbage collection.
            }
        }
    }

    /**
     * Waits for a background task and returns its failure, or null. Adds no dependent stage, which
     * a full heap could leave incomplete.
     */
    public static @Nullable Throwable failureOf(CompletableFuture<?> future) {
        try {
            Object unused = future.join();
            return null;
        } catch (CompletionException e) {
            return e.getCause();
        }
    }

    private static void startThread(Runnable work) {
        PlatformThread.newDaemon("lockstep-wal-prepare", work).start();
    }

    private static boolean writeInThread(Runnable work) {
        try {
            WRITERS.execute(work);
            return true;
        } catch (OutOfMemoryError e) {
            return false; // no thread could be started
        }
    }
}
