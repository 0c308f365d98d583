package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.queue.ApplyQueue;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.StoreFullException;
import dev.lockstep.raft.spi.StoreReport;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the troubles of a durable state machine's store that do not halt its replica: a full disk,
 * and corruption that only reads have met. Thread-safe unless noted.
 *
 * <p>It also limits the attempts on a full store. {@code StoreTroubleTest} asserts the effect.
 */
public final class StoreCondition {
    /** The least time between two attempts on a full disk. */
    public static final long RETRY_NANOS = Duration.ofSeconds(1).toNanos();

    /** A restore that fills the disk and starts over does so for a fifth of the time at most. */
    private static final int PAUSE_FACTOR = 4;

    private static final int MAX_CAUSES = 16;

    private final GroupId group;
    private final DurableStateMachine machine;
    private final ApplyQueue queue;
    private final ObjLongConsumer<Runnable> timer;
    private final Runnable changed;

    private volatile @Nullable Fault refusedWrite;
    private volatile @Nullable Fault refusedSync;
    private volatile boolean isCorrupt;

    /** Creates the tracker. The timer and {@code changed} are called on any thread. */
    public StoreCondition(
            GroupId group,
            DurableStateMachine machine,
            ApplyQueue queue,
            ObjLongConsumer<Runnable> timer,
            Runnable changed) {
        this.group = group;
        this.machine = machine;
        this.queue = queue;
        this.timer = timer;
        this.changed = changed;
    }

    /** Returns why the store takes no writes, or null if it does. */
    public @Nullable Fault full() {
        Fault write = refusedWrite;
        return write == null ? refusedSync : write;
    }

    /** Returns whether the apply queue waits for space, so that reads wait too. */
    public boolean isWaiting() {
        return refusedWrite != null;
    }

    /** Frees the apply thread until the next attempt. Called on the apply queue. */
    void waitForSpace(StoreFullException cause, long attemptNanos) {
        long nanos = Math.max(RETRY_NANOS, PAUSE_FACTOR * attemptNanos);
        queue.pause(resume -> timer.accept(resume, nanos));
        if (refusedWrite == null) {
            refusedWrite = ApplyFaults.storeFull(group, cause);
            changed.run();
        }
    }

    /** Records a successful write. Called on the apply queue. */
    void written() {
        if (refusedWrite != null) {
            refusedWrite = null;
            changed.run();
        }
    }

    /** Records the outcome of a sync. Calls do not overlap. */
    void synced(@Nullable StoreFullException refusal) {
        if ((refusedSync == null) != (refusal == null)) {
            refusedSync = refusal == null ? null : ApplyFaults.storeFull(group, refusal);
            changed.run();
        }
    }

    /** Returns whether the last report named corruption. */
    public boolean isCorrupt() {
        return isCorrupt;
    }

    /** Asks the state machine about its store. */
    public synchronized StoreReport report() {
        StoreReport report;
        try {
            report = Objects.requireNonNullElse(machine.storeReport(), StoreReport.NONE);
        } catch (Throwable e) { // as with a query, no state has changed
            JvmErrors.rethrowOutOfMemory(e);
            report = StoreReport.NONE;
        }
        if (isCorrupt != (report.corruption() != null)) {
            isCorrupt = !isCorrupt;
            changed.run();
        }
        return report;
    }

    /** Asks the state machine for its findings. */
    public List<HostFinding> findings() {
        try {
            return List.copyOf(machine.storeFindings());
        } catch (Throwable e) { // as with a query, no state has changed
            JvmErrors.rethrowOutOfMemory(e);
            return List.of();
        }
    }

    /** Returns the corruption that explains a failed call, or null. */
    @Nullable String corruptionBehind(Throwable failure) {
        String corruption = report().corruption();
        Throwable cause = failure;
        for (int i = 0; cause != null && i < MAX_CAUSES; i++, cause = cause.getCause()) {
            if (cause instanceof IOException) {
                return corruption;
            }
        }
        return null;
    }
}
