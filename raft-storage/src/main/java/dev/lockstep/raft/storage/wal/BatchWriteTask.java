package dev.lockstep.raft.storage.wal;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.storage.io.IoExecutors;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Writes and syncs one batch. Tasks run strictly in order, on a background thread or, if not handed
 * over, on the log writer thread when it awaits them.
 */
final class BatchWriteTask implements Runnable {
    private final SealedBatch batch;
    private final AtomicBoolean begun = new AtomicBoolean();
    private final CompletableFuture<Void> ended = new ManagedFuture<>();

    /** The task that the same thread runs next if this one succeeds. */
    private volatile @Nullable BatchWriteTask next;

    /** Whether a background thread runs this task once the previous batch is durable. */
    private boolean isHandedOver;

    BatchWriteTask(SealedBatch batch) {
        this.batch = batch;
    }

    SealedBatch batch() {
        return batch;
    }

    /**
     * Hands the task to a background thread, which starts it once the previous batch is durable.
     *
     * @param before the previous task, or null if all earlier batches are durable
     * @param writing returns whether it accepted the task
     */
    void handOver(@Nullable BatchWriteTask before, Predicate<Runnable> writing) {
        if (before == null) {
            isHandedOver = writing.test(this);
        } else if (before.isHandedOver) {
            before.next = this;
            // The previous task may have finished before it saw the link.
            isHandedOver = !before.isDurable() || writing.test(this);
        }
    }

    private boolean isDurable() {
        return ended.isDone() && !ended.isCompletedExceptionally();
    }

    @Override
    public void run() {
        for (BatchWriteTask task = this; task != null && task.write(); task = task.next) {
            // Keep the disk busy without a round trip through the log writer thread.
        }
    }

    /** Returns whether this call wrote the batch successfully. */
    private boolean write() {
        if (!begun.compareAndSet(false, true)) {
            return false;
        }
        try {
            batch.write();
            return ended.complete(null);
        } catch (Throwable e) {
            IoExecutors.fail(ended, e);
            return false;
        }
    }

    /**
     * Waits until the batch is durable. All earlier batches must be durable already.
     *
     * @throws IOException if {@link SealedBatch#write} failed
     */
    void awaitDurable() throws IOException {
        if (!isHandedOver) {
            boolean unused = write();
        }
        try {
            Void unusedEnd = ended.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof IOException failed) {
                throw failed;
            }
            if (e.getCause() instanceof RuntimeException unexpected) {
                throw unexpected;
            }
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e;
        }
    }

    /** Prevents the write from starting, or waits for it to end. */
    void cancel() {
        if (!begun.compareAndSet(false, true)) {
            Throwable unused = IoExecutors.failureOf(ended);
        }
    }
}
