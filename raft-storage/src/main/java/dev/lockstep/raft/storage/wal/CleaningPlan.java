package dev.lockstep.raft.storage.wal;

import dev.lockstep.raft.storage.index.CorruptSegments;
import dev.lockstep.raft.storage.index.ReplicaLog;
import dev.lockstep.raft.storage.index.Replicas;
import dev.lockstep.raft.storage.segment.Segment;
import dev.lockstep.raft.storage.segment.Segments;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Selects the old segments that the {@link Cleaner} empties, and the replicas that pin them. To
 * limit write amplification, only segments with little live data are selected, except in a sweep.
 * Runs on the log writer thread.
 */
final class CleaningPlan {
    /** The step size when the log is full, unless a segment is smaller. */
    private static final int MAX_FULL_STEP_BYTES = 8 << 20;

    private final Replicas replicas;
    private final Segments segments;
    private final WalWriter writer;
    private final LogSizeLimit bound;
    private final CorruptSegments corruptSegments;

    /**
     * The bytes that a full log copies per sync, which delays the acknowledgements of all groups.
     * Also the live bytes per stage, unless one segment holds more. Stages keep the log from
     * growing much before it shrinks, and avoid an index scan for every nearly empty segment.
     */
    final int fullStepBytes;

    /** The last segment to free, or 0 for none. */
    private long target;

    /**
     * The last segment of the current stage, at most the target. The next stage starts when the
     * copies are durable.
     */
    private long stage;

    /** The replicas that may have entries in the current stage. */
    private final ArrayDeque<ReplicaLog> pinning = new ArrayDeque<>();

    /** The active segment at the last {@link #update}. */
    private long plannedIn;

    /** The last segment of the latest sweep. */
    private long sweepEnd;

    CleaningPlan(
            Replicas replicas,
            Segments segments,
            WalWriter writer,
            LogSizeLimit bound,
            CorruptSegments corruptSegments) {
        this.replicas = replicas;
        this.segments = segments;
        this.writer = writer;
        this.bound = bound;
        this.corruptSegments = corruptSegments;
        this.fullStepBytes = (int) Math.min(MAX_FULL_STEP_BYTES, bound.segmentBytes());
    }

    /** Selects the segments worth cleaning. Call it after entries were dropped. */
    void update() {
        plannedIn = writer.segment().sequence();
        int part = bound.cleanedPart(segments.bytes());
        long freed = 0;
        long live = 0;
        long last = 0;
        for (Segment segment : segments.before(Math.min(plannedIn, corruptSegments.firstKept()))) {
            freed += segment.fileBytes();
            live += replicas.live().in(segment.sequence());
            if (live <= freed / part || segment.sequence() <= sweepEnd) {
                last = segment.sequence();
            }
        }
        if (last > target) {
            target = last;
            stage = 0;
            pinning.clear();
        }
    }

    void updateAfterRoll() {
        if (writer.segment().sequence() != plannedIn) {
            update();
        }
    }

    /** Selects all segments before the active one, however much of them is live. */
    void sweep() {
        sweepEnd = writer.segment().sequence();
        update();
    }

    boolean isSweeping() {
        return hasMore() && target <= sweepEnd;
    }

    /** Returns whether entries remain to be copied. */
    boolean hasMore() {
        return stage < target || !pinning.isEmpty();
    }

    /** Returns whether a stage has no pinning replica left, and another stage follows. */
    boolean isBetweenStages() {
        return pinning.isEmpty() && stage < target;
    }

    /** Selects the next segments to empty, up to the target. */
    void beginStage() {
        long from = stage;
        long bytes = 0;
        stage = target;
        for (Segment segment : segments.before(target + 1)) {
            long live = segment.sequence() > from ? replicas.live().in(segment.sequence()) : 0;
            if (bytes > 0 && bytes + live > fullStepBytes) {
                stage = segment.sequence() - 1;
                break;
            }
            bytes += live;
        }
        if (bytes > 0) {
            for (ReplicaLog replica : replicas.sorted()) {
                if (replica.index().hasUpTo(stage)) {
                    pinning.add(replica);
                }
            }
        }
    }

    /** Returns the last segment of the current stage. */
    long stage() {
        return stage;
    }

    /** Returns the replica whose entries are copied next, or null at the end of a stage. */
    @Nullable ReplicaLog firstPinning() {
        return pinning.peek();
    }

    void firstPinningDone() {
        pinning.remove();
    }

    /** Discards the plan, because entries that cannot be copied no longer pin their segments. */
    void reset() {
        target = 0;
        stage = 0;
        pinning.clear();
    }

    /** Segments are freed in order, so cleaning those after a pinned one gains nothing. */
    void abandon() {
        stage = target;
        pinning.clear();
    }
}
