package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.request.DrainRate;
import dev.lockstep.raft.runtime.request.PendingBytes;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Applies backpressure: bounds a group's pending local requests, and rejects the excess on the
 * caller's thread.
 *
 * <p>Under overload, rejections must be cheap or they slow down accepted requests. Proposals that
 * the leader is expected to reject are therefore never sent to it, and rejections within one
 * millisecond share an exception. Thread-safe unless noted.
 */
final class AdmissionControl {
    private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** A remote leader is tried again after the clients' retry hint divided by this value. */
    private static final int LEADER_RETRY_DIVISOR = 16;

    private final GroupId group;
    private final CoreLoop host;
    private final RaftOptions options;
    private final GroupView view;
    private final PendingBytes pendingBytes;
    private final DrainRate drainRate;

    /** The total bytes admitted so far. */
    private final LongAdder acceptedBytes = new LongAdder();

    /**
     * Admitted bytes that the view does not show yet. A burst can exceed the leader's limit within
     * one batch.
     */
    private final AtomicLong unseenBytes = new AtomicLong();

    /** The part of those bytes that has reached the replica. Confined to the core loop. */
    private long takenBytes;

    private volatile @Nullable CachedRefusal last;
    private volatile long retryLeaderNanos;
    private volatile boolean refusedByLeader;

    /** The retry hint from the last remote rejection. */
    private volatile Duration leadersHint = Duration.ZERO;

    /** The local leader's last rejection for waiting time, or null once its queue has drained. */
    private volatile @Nullable CachedRefusal queueFull;

    private record CachedRefusal(Overloaded cause, long atNanos) {}

    AdmissionControl(
            GroupId group,
            CoreLoop host,
            RaftOptions options,
            GroupView view,
            PendingBytes pendingBytes,
            DrainRate drainRate) {
        this.group = group;
        this.host = host;
        this.options = options;
        this.view = view;
        this.pendingBytes = pendingBytes;
        this.drainRate = drainRate;
    }

    /**
     * Admits a proposal and returns null, or returns the rejection. An admitted proposal is counted
     * until it completes, and {@link #taken} or {@link #withdrawn} must follow.
     */
    @Nullable Overloaded admitProposal(long weight) {
        CachedRefusal full = queueFull;
        if (full != null
                && host.clock().nanoTime() - full.atNanos()
                        < full.cause().retryAfter().toNanos() / LEADER_RETRY_DIVISOR) {
            return full.cause();
        }
        if (isKnownToBeRefused(weight) || isCacheOverfull()) {
            return refusal();
        }
        Overloaded cause = admitRead(weight);
        if (cause == null) {
            unseenBytes.addAndGet(weight);
        }
        return cause;
    }

    /** Admits and counts a read and returns null, or returns the rejection. */
    @Nullable Overloaded admitRead(long weight) {
        long before = pendingBytes.getAndAdd(weight);
        long limit = options.hostPendingBytes();
        boolean isTooMuch =
                before + weight > options.maxPendingBytes() || pendingBytes.exceedsShare(limit);
        if (before > 0 && isTooMuch || pendingBytes.exceedsHardLimit(limit, weight)) {
            pendingBytes.add(-weight);
            return refusal();
        }
        acceptedBytes.add(weight);
        return null;
    }

    /** Admits and counts a request regardless of the limits. */
    void accept(long weight) {
        pendingBytes.add(weight);
        acceptedBytes.add(weight);
    }

    /** Releases an admitted proposal that failed because there is no replica. */
    void withdrawn(long weight) {
        unseenBytes.addAndGet(-weight);
        pendingBytes.add(-weight);
    }

    /** Records that a proposal has reached the replica. Called on the core loop. */
    void taken(long weight) {
        takenBytes += weight;
    }

    /**
     * Updates the estimates after the view has been refreshed. Called on the core loop.
     *
     * @param refusedBytes the total that leaders have rejected, which does not count as drained
     */
    void viewUpdated(long refusedBytes, long nowNanos) {
        if (takenBytes > 0) {
            unseenBytes.addAndGet(-takenBytes);
            takenBytes = 0;
        }
        long waiting = pendingBytes.get();
        drainRate.update(acceptedBytes.sum() - waiting - refusedBytes, waiting, nowNanos);
    }

    /**
     * Repeats the local leader's rejection for as long as a follower would, or until it is called
     * with null. Called on the core loop.
     */
    void queueFull(@Nullable Overloaded cause) {
        queueFull = cause == null ? null : new CachedRefusal(cause, host.clock().nanoTime());
    }

    /** Records a remote leader's overload rejection and retry hint. Called on the core loop. */
    void refusedByLeader(Duration hint, long nowNanos) {
        leadersHint = hint;
        retryLeaderNanos = nowNanos + retryAfter(nowNanos).toNanos() / LEADER_RETRY_DIVISOR;
        refusedByLeader = true;
    }

    /**
     * Returns whether this replica leads with uncommitted entries while the host's cache is
     * overfull.
     */
    boolean isCacheOverfull() {
        return view.roleView().role() == Role.LEADER
                && view.uncommittedBytes() > 0
                && host.memory().isOverfull();
    }

    /** Estimates the time until half of the pending bytes have completed. */
    Duration retryHint() {
        return drainRate.timeToDrainHalf(pendingBytes.get(), host.clock().nanoTime());
    }

    private Duration retryAfter(long nowNanos) {
        Duration own = drainRate.timeToDrainHalf(pendingBytes.get(), nowNanos);
        return view.roleView().role() != Role.LEADER && own.compareTo(leadersHint) < 0
                ? leadersHint
                : own;
    }

    /**
     * Predicts whether the leader would reject a proposal, from the last view and the bytes
     * admitted since.
     */
    boolean isKnownToBeRefused(long weight) {
        if (view.roleView().role() == Role.LEADER) {
            long uncommitted = view.uncommittedBytes() + unseenBytes.get();
            long unapplied = view.unappliedBytes();
            return uncommitted > 0 && uncommitted + weight > options.maxUncommittedBytes()
                    || unapplied > 0 && unapplied + weight > options.maxUnappliedBytes();
        }
        if (refusedByLeader && host.clock().nanoTime() - retryLeaderNanos >= 0) {
            refusedByLeader = false;
            leadersHint = Duration.ZERO;
        }
        return refusedByLeader;
    }

    /** Returns the exception for a request rejected now. */
    Overloaded refusal() {
        long nowNanos = host.clock().nanoTime();
        CachedRefusal cached = last;
        if (cached == null || nowNanos - cached.atNanos() >= FRESH_NANOS) {
            cached = new CachedRefusal(overloaded(nowNanos), nowNanos);
            last = cached;
        }
        return cached.cause();
    }

    private Overloaded overloaded(long nowNanos) {
        Duration retryAfter = retryAfter(nowNanos);
        return new Overloaded(
                "group "
                        + group
                        + " is overloaded: "
                        + pendingBytes.get()
                        + " bytes of proposals and reads are pending on this host (maxPendingBytes is "
                        + options.maxPendingBytes()
                        + ", hostPendingBytes is "
                        + options.hostPendingBytes()
                        + " for all groups), or the leader has reached one of its limits; "
                        + "nothing was done, try again after "
                        + retryAfter,
                retryAfter);
    }
}
