package dev.lockstep.raft.storage.segment;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.runtime.files.BusyFiles;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.storage.io.FileNames;
import dev.lockstep.raft.storage.io.IoExecutors;
import dev.lockstep.raft.storage.segment.SpareFiles.Spare;
import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Preallocates the next segment on an executor. Called by the log writer thread. A failure other
 * than a full disk is retried once when the segment is needed, since the process may have been
 * briefly out of file descriptors or threads hours earlier.
 *
 * <p>If the disk is full, the partial file is deleted. Preallocation is retried at the host's next
 * check for space, with a spare file if a segment has been freed.
 */
public final class SegmentPreallocator implements Closeable {
    private static final Logger LOG = Loggers.of(SegmentPreallocator.class);

    private final SegmentFactory factory;
    private final SpareFiles spares;
    private final BackgroundDeleter deleter;
    private final SegmentSizes sizes;
    private final RandomGenerator random;
    private final Executor executor;
    private @Nullable CompletableFuture<Segment> next;

    /** The sequence number of {@link #next}. */
    private long nextSequence;

    /** The size of the next segment, unless it is recycled or oversized. */
    private int blocks;

    private @Nullable Spare nextSpare;

    /** The last disk-full error, until {@link #retryIfFull} finds space. */
    private @Nullable DiskFullException full;

    /** The size of the oversized segment that did not fit, or 0. */
    private int largerBlocks;

    /** The sequence number of the last segment handed out. */
    private long lastTaken;

    /**
     * @param executor runs the preallocation; the calling thread in simulation
     */
    public SegmentPreallocator(
            SegmentFactory factory,
            SpareFiles spares,
            SegmentSizes sizes,
            RandomGenerator random,
            Executor executor) {
        this.factory = factory;
        this.spares = spares;
        this.deleter = spares.deleterOn(executor);
        this.sizes = sizes;
        this.blocks = sizes.firstBlocks();
        this.random = random;
        this.executor = executor;
    }

    /** Sizes the next segment to follow the given active one. */
    public void continueAfter(Segment active) {
        blocks = sizes.after(active);
    }

    /** Returns the planned size of the next segment. */
    public int nextBlocks() {
        return blocks;
    }

    /** Returns the number of spare files. */
    public int spares() {
        return spares.size() + deleter.pending();
    }

    /** Removes the segment's name durably. Its file may be recycled. */
    public void free(Segment segment, boolean mayReuse) throws IOException {
        spares.free(segment, mayReuse, deleter);
        if (full() != null) { // the freed space may be all that there is
            blocks = Math.min(blocks, sizes.clamp(segment.blocks()));
        }
    }

    /** Adopts an unused segment that an earlier process preallocated. */
    public void offer(Segment prepared) {
        next = CompletableFuture.completedFuture(prepared);
    }

    /** Starts preallocating the segment, unless one was already requested. */
    public void prepare(long sequence) {
        if (next == null) {
            assert sequence > lastTaken
                    : "segment " + sequence + " must be after segment " + lastTaken;
            // Chosen on the calling thread to keep the order deterministic.
            long generation = generation();
            Spare spare = takeSpare();
            int size = blocks;
            nextSequence = sequence;
            nextSpare = spare;
            CompletableFuture<Segment> making = new ManagedFuture<>();
            next = making;
            try {
                executor.execute(
                        () -> {
                            try {
                                making.complete(create(sequence, generation, size, spare));
                            } catch (Throwable e) {
                                IoExecutors.fail(making, e);
                            }
                        });
            } catch (RuntimeException | Error e) { // no thread could be started
                if (spare != null) {
                    spares.giveBack(spare, deleter);
                    nextSpare = null;
                }
                IoExecutors.fail(making, e);
            }
        }
    }

    /** Recycles a smaller file only if the disk has no space for the log to grow. */
    private @Nullable Spare takeSpare() {
        Spare spare = spares.take();
        if (spare == null && spares.size() > 0 && (full != null || !factory.hasSpaceFor(blocks))) {
            return spares.takeFallback();
        }
        return spare;
    }

    /** Returns whether the next segment was requested, whatever the outcome. */
    public boolean hasNext() {
        return next != null;
    }

    /**
     * Waits for the next segment, if it was requested.
     *
     * @throws DiskFullException if there is no space for it
     */
    public void awaitNext() throws IOException {
        Segment unused = await();
    }

    /**
     * Takes the next segment, waiting if necessary and replacing one that is too small.
     *
     * @throws DiskFullException if there is no space; a preallocated segment is kept
     */
    public Segment take(long sequence, int atLeastBlocks) throws IOException {
        Segment ready = await();
        if (ready != null) {
            assert ready.sequence() == sequence
                    : ready.name() + " is ready, " + sequence + " is needed";
            if (ready.blocks() >= atLeastBlocks) {
                next = null;
                lastTaken = sequence;
                continueAfter(ready);
                return ready;
            }
        }
        Segment made =
                ready != null && BusyFiles.WINDOWS
                        ? replaceClosed(ready, atLeastBlocks)
                        : create(sequence, atLeastBlocks);
        next = null;
        lastTaken = sequence;
        continueAfter(made);
        if (ready != null && !BusyFiles.WINDOWS) {
            ready.file().close();
        }
        return made;
    }

    /** Windows cannot rename a file over one that is open. */
    private Segment replaceClosed(Segment ready, int atLeastBlocks) throws IOException {
        ready.file().close();
        try {
            return create(ready.sequence(), atLeastBlocks);
        } catch (DiskFullException e) {
            next = CompletableFuture.completedFuture(factory.reopen(ready));
            throw e;
        }
    }

    private Segment create(long sequence, int atLeastBlocks) throws IOException {
        Spare spare = atLeastBlocks <= sizes.regularBlocks() ? spares.take() : null;
        try {
            return create(sequence, generation(), Math.max(blocks, atLeastBlocks), spare);
        } catch (DiskFullException e) {
            full = e;
            largerBlocks = atLeastBlocks > blocks ? atLeastBlocks : 0;
            if (spare != null) {
                spares.giveBack(spare, deleter);
            }
            throw e;
        }
    }

    private Segment create(long sequence, long generation, int size, @Nullable Spare spare)
            throws IOException {
        return spare == null
                ? factory.create(sequence, generation, size, null)
                : factory.create(sequence, generation, spare.blocks(), spare.name());
    }

    /** Returns the disk-full error that prevents the next segment, or null if none is known. */
    public @Nullable DiskFullException full() {
        noteFailure();
        return full;
    }

    /** Retries after a disk-full error, and clears the error once there is space. */
    public void retryIfFull() throws IOException {
        noteFailure();
        if (full == null) {
            return;
        }
        if (next == null || next.isDone() && !next.isCompletedExceptionally()) {
            if (largerBlocks == 0 || factory.hasSpaceFor(largerBlocks)) {
                full = null; // the next segment exists or was not requested yet
                largerBlocks = 0;
            }
        } else if (next.isDone()) {
            if (nextSpare != null && IoExecutors.failureOf(next) instanceof DiskFullException) {
                spares.giveBack(nextSpare, deleter);
            }
            next = null;
            prepare(nextSequence);
        }
    }

    private void noteFailure() {
        if (next != null
                && next.isCompletedExceptionally()
                && IoExecutors.failureOf(next) instanceof DiskFullException diskFull) {
            full = diskFull;
        }
    }

    /** Waits for a running preallocation, so that the directory can be unlocked. */
    @Override
    public void close() throws IOException {
        deleter.close();
        CompletableFuture<Segment> last = next;
        next = null;
        // A failure is harmless: the segment was never used, and the next open removes its remains.
        if (last != null && IoExecutors.failureOf(last) == null) {
            last.join().file().close();
        }
    }

    private @Nullable Segment await() throws IOException {
        if (next == null) {
            return null;
        }
        Throwable failure = IoExecutors.failureOf(next);
        if (failure == null) {
            return next.join();
        }
        if (failure instanceof DiskFullException diskFull) {
            full = diskFull;
            throw diskFull;
        }
        return retry(failure);
    }

    /** Retries with another file, because a failed sync must not be repeated. */
    private Segment retry(Throwable why) throws IOException {
        LOG.warn("Preallocation of {} failed; retrying now", FileNames.segment(nextSequence), why);
        nextSpare = null;
        try {
            Segment made = create(nextSequence, blocks);
            next = CompletableFuture.completedFuture(made);
            return made;
        } catch (DiskFullException e) {
            next = CompletableFuture.failedFuture(e); // retried at the next check for free space
            throw e;
        }
    }

    private long generation() {
        long drawn = random.nextLong();
        return drawn != 0 ? drawn : 1;
    }
}
