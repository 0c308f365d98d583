package dev.lockstep.raft.runtime.files;

import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.RaftOptions;

/**
 * Keeps a copy of a durable state from taking the free space that its store needs. Unlike the log,
 * a store halts its replica when the disk is full. Thread-safe.
 *
 * <p>{@code DurableCopyTest} and {@code CheckpointReceiverTest} test this mechanism.
 */
public final class CopySpace {
    /** Covers the log between routine snapshots, its next two segments and the store's own log. */
    private static final long WRITES_BYTES = 4L * RaftOptions.AUTO_SNAPSHOT_BYTES;

    /** A large store keeps this fraction of its size for rewriting files. */
    private static final int RESERVE_DIVISOR = 8;

    /** The refusals after which a learned size is tested again, because a state can shrink. */
    private static final int MAX_REFUSALS = 64;

    /** The size that is assumed since a copy ran out of space, or 0. */
    private long learnedBytes;

    private int refusals;

    /**
     * Checks a copy before it is written.
     *
     * @param stateBytes the size that the state machine reports, or 0
     */
    public synchronized void checkBefore(long stateBytes, long usableBytes)
            throws DiskFullException {
        if (refusals++ >= MAX_REFUSALS) {
            learnedBytes = 0;
        }
        check(Math.max(stateBytes, learnedBytes), 0, usableBytes);
        learnedBytes = 0;
    }

    public synchronized void forget() {
        learnedBytes = 0;
    }

    /** Checks a copy in progress, whose size may be unknown or underestimated. */
    public synchronized void checkDuring(long writtenBytes, long usableBytes)
            throws DiskFullException {
        try {
            check(writtenBytes, writtenBytes, usableBytes);
        } catch (DiskFullException e) {
            learnedBytes = writtenBytes + writtenBytes / RESERVE_DIVISOR;
            refusals = 0;
            throw e;
        }
    }

    /** Throws unless the rest of a copy leaves the store its reserve. */
    public static void check(long copyBytes, long writtenBytes, long usableBytes)
            throws DiskFullException {
        long reserve = Math.max(copyBytes / RESERVE_DIVISOR, Math.min(copyBytes, WRITES_BYTES));
        if (usableBytes - reserve < copyBytes - writtenBytes) {
            throw new DiskFullException(
                    "a copy of the state needs "
                            + copyBytes
                            + " bytes or more and must leave "
                            + reserve
                            + " for the store and the log, but the disk has "
                            + (usableBytes + writtenBytes)
                            + " free");
        }
    }
}
