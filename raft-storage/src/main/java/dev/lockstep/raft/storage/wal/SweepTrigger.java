package dev.lockstep.raft.storage.wal;

import dev.lockstep.raft.storage.format.Blocks;
import dev.lockstep.raft.storage.index.ReplicaLog;
import dev.lockstep.raft.storage.index.Replicas;
import dev.lockstep.raft.storage.segment.Segments;

/**
 * Decides when all segments are cleaned, however much of them is live. A group that cannot compact
 * keeps most of the log live, and so pins the dead records of the others. Runs on the log writer
 * thread.
 */
final class SweepTrigger {
    private final Replicas replicas;
    private final Segments segments;
    private final LogSizeLimit bound;
    private final CleaningPlan plan;
    private final Cleaner cleaner;

    /** The padding of the replicas' batches so far, estimated as one block per sync. */
    private long paddingBytes;

    /** Whether a replica has written since the last sync. */
    private boolean hasAppended;

    /** Whether a group other than one with most of the entries has written to a short log. */
    private boolean othersNeedSpace;

    /** The value of {@link #deadBytesEver} when the latest sweep began. */
    private long sweptBytes;

    SweepTrigger(
            Replicas replicas,
            Segments segments,
            LogSizeLimit bound,
            CleaningPlan plan,
            Cleaner cleaner) {
        this.replicas = replicas;
        this.segments = segments;
        this.bound = bound;
        this.plan = plan;
        this.cleaner = cleaner;
        this.sweptBytes = -segments.bytes(); // any part of a recovered log may be dead
    }

    /** Notes a replica's write. A group that holds most entries gains more from a snapshot. */
    void appended(ReplicaLog replica) {
        hasAppended = true;
        othersNeedSpace = othersNeedSpace || replica.index().bytes() <= replicas.live().total() / 2;
    }

    /**
     * Starts a sweep if the log is short of space and that would double the free space. Only space
     * that died since the last sweep counts, because copies have overhead that no sweep removes.
     */
    void sweepIfDue() {
        paddingBytes += hasAppended ? Blocks.BYTES : 0;
        hasAppended = false;
        othersNeedSpace &= bound.isShort(segments.bytes());
        if (plan.hasMore() || !othersNeedSpace) {
            return;
        }
        long used = cleaner.usedBytes();
        long free = bound.sharedBytes() - used;
        if (deadBytesEver() - sweptBytes > Math.max(0, free)
                && used - replicas.live().total() >= Math.abs(free)) {
            sweptBytes = deadBytesEver();
            plan.sweep();
        }
    }

    /** Estimates the space that the replicas have written and that is not live. */
    private long deadBytesEver() {
        return replicas.live().removed() - cleaner.relocatedBytes() + paddingBytes;
    }
}
