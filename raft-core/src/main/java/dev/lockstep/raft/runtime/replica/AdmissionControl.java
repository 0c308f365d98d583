package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.role.Allowance;
import dev.lockstep.raft.core.state.BacklogLimits;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.loop.CallbackBacklog;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.request.DrainRate;
import dev.lockstep.raft.runtime.request.PendingBytes;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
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

    private static final AtomicLongFieldUpdater<AdmissionControl> PROPOSED =
            AtomicLongFieldUpdater.newUpdater(AdmissionControl.class, "proposedBytes");
    private static final AtomicLongFieldUpdater<AdmissionControl> SEEN =
            AtomicLongFieldUpdater.newUpdater(AdmissionControl.class, "seenBytes");
    private static final AtomicLongFieldUpdater<AdmissionControl> OTHER =
            AtomicLongFieldUpdater.newUpdater(AdmissionControl.class, "otherBytes");

    private final GroupId group;
    private final CoreLoop loop;
    private volatile RaftOptions options;
    private final GroupView view;
    private final PendingBytes pendingBytes;
    private final CallbackBacklog callbacks;
    private final DrainRate drainRate;

    /** The total bytes of the proposals admitted so far. */
    private volatile long proposedBytes;

    /** The total bytes of all other requests admitted so far. */
    private volatile long otherBytes;

    /**
     * The part of {@link #proposedBytes} that the view shows, or that was withdrawn. The rest
     * counts too, because a burst can exceed the leader's limit within one batch.
     */
    private volatile long seenBytes;

    /** Bytes that have reached the replica but not the view. Confined to the core loop. */
    private long takenBytes;

    private volatile @Nullable CachedRefusal last;
    private volatile long retryLeaderNanos;
    private volatile boolean refusedByLeader;

    /** The retry hint from the last remote rejection. */
    private volatile Duration leadersHint = Duration.ZERO;

    /** The local leader's last rejection for waiting time, or null once its queue has drained. */
    private volatile @Nullable CachedRefusal queueFull;

    private record CachedRefusal(Overloaded cause, Limit limit, long atNanos) {}

    /** The reason for a rejection. */
    enum Limit {
        GROUP_PENDING,
        HOST_PENDING,
        HOST_ENTRIES,
        MEMORY,
        CALLBACKS,
        LEADER
    }

    AdmissionControl(
            GroupId group,
            CoreLoop loop,
            RaftOptions options,
            GroupView view,
            PendingBytes pendingBytes,
            CallbackBacklog callbacks,
            DrainRate drainRate) {
        this.group = group;
        this.loop = loop;
        this.options = options;
        this.view = view;
        this.pendingBytes = pendingBytes;
        this.callbacks = callbacks;
        this.drainRate = drainRate;
    }

    /**
     * Admits a proposal and returns null, or returns the rejection. An admitted proposal is counted
     * until it completes, and {@link #taken} or {@link #withdrawn} must follow.
     */
    @Nullable Overloaded admitProposal(long weight) {
        CachedRefusal full = queueFull;
        if (full != null
                && loop.clock().nanoTime() - full.atNanos()
                        < full.cause().retryAfter().toNanos() / LEADER_RETRY_DIVISOR) {
            return full.cause();
        }
        return isKnownToBeRefused(weight) ? refusal(Limit.LEADER) : admit(weight, false);
    }

    /**
     * Like {@link #admitProposal}, for a keep-alive. It may exceed the memory budget and the
     * group's limit by a small allowance, and only the leader decides whether the leader can take
     * it.
     */
    @Nullable Overloaded admitEssential(long weight) {
        return admit(weight, true);
    }

    private @Nullable Overloaded admit(long weight, boolean essential) {
        Overloaded cause =
                !essential && isCacheOverfull()
                        ? refusal(Limit.HOST_ENTRIES)
                        : count(weight, essential);
        if (cause == null) {
            PROPOSED.addAndGet(this, weight);
        }
        return cause;
    }

    /** Admits and counts a read and returns null, or returns the rejection. */
    @Nullable Overloaded admitRead(long weight) {
        Overloaded cause = count(weight, false);
        if (cause == null) {
            OTHER.addAndGet(this, weight);
        }
        return cause;
    }

    private @Nullable Overloaded count(long weight, boolean essential) {
        if (!essential && callbacks.isFull()) {
            return refusal(Limit.CALLBACKS);
        }
        if (!pendingBytes.fitsBudget(weight, essential)) {
            return refusal(Limit.MEMORY);
        }
        long before = pendingBytes.getAndAdd(weight);
        long allowance = essential ? Allowance.bytes(options) : 0;
        boolean groupIsFull = before > 0 && before + weight - allowance > options.maxPendingBytes();
        long hostLimit = options.hostPendingBytes() + allowance;
        if (groupIsFull || !pendingBytes.fitsHost(hostLimit, essential ? 0 : before, weight)) {
            pendingBytes.add(-weight);
            return refusal(groupIsFull ? Limit.GROUP_PENDING : Limit.HOST_PENDING);
        }
        return null;
    }

    /** Returns the rejection of a read that has no query and no deadline, or null. */
    @Nullable Overloaded refusalOfBarrier() {
        if (pendingBytes.get() > options.maxPendingBytes()) {
            return refusal(Limit.GROUP_PENDING);
        }
        return pendingBytes.fitsBudget(0, true) ? null : refusal(Limit.MEMORY);
    }

    /** Admits and counts a request regardless of the limits. */
    void accept(long weight) {
        pendingBytes.add(weight);
        OTHER.addAndGet(this, weight);
    }

    /** Releases an admitted proposal that failed because there is no replica. */
    void withdrawn(long weight) {
        SEEN.addAndGet(this, weight);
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
     * @return whether any proposal or read is pending
     */
    boolean viewUpdated(long refusedBytes, long nowNanos) {
        if (takenBytes > 0) {
            SEEN.addAndGet(this, takenBytes);
            takenBytes = 0;
        }
        long waiting = pendingBytes.get();
        drainRate.update(proposedBytes + otherBytes - waiting - refusedBytes, waiting, nowNanos);
        return waiting != 0;
    }

    /**
     * Repeats the local leader's rejection for as long as a follower would, or until it is called
     * with null. Called on the core loop.
     */
    void queueFull(@Nullable Overloaded cause) {
        queueFull =
                cause == null
                        ? null
                        : new CachedRefusal(cause, Limit.LEADER, loop.clock().nanoTime());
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
                && loop.logMemory().isOverfull();
    }

    /** Estimates the time until half of the pending bytes have completed. */
    Duration retryHint() {
        return drainRate.timeToDrainHalf(pendingBytes.get(), loop.clock().nanoTime());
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
            long uncommitted = view.uncommittedBytes() + Math.max(0, proposedBytes - seenBytes);
            return BacklogLimits.areExceeded(options, uncommitted, view.unappliedBytes(), weight);
        }
        if (refusedByLeader && loop.clock().nanoTime() - retryLeaderNanos >= 0) {
            refusedByLeader = false;
            leadersHint = Duration.ZERO;
        }
        return refusedByLeader;
    }

    /** Returns the exception for a request rejected now. */
    Overloaded refusal(Limit limit) {
        long nowNanos = loop.clock().nanoTime();
        CachedRefusal cached = last;
        if (cached == null
                || cached.limit() != limit
                || nowNanos - cached.atNanos() >= FRESH_NANOS) {
            cached = new CachedRefusal(overloaded(limit, nowNanos), limit, nowNanos);
            last = cached;
        }
        return cached.cause();
    }

    private String describe(Limit limit) {
        return switch (limit) {
            case GROUP_PENDING -> "maxPendingBytes is " + options.maxPendingBytes();
            case HOST_PENDING ->
                    "hostPendingBytes is " + options.hostPendingBytes() + " for all groups";
            case HOST_ENTRIES ->
                    "the entries in flight exceed hostCacheBytes plus hostPendingBytes";
            case MEMORY ->
                    "requests fill their share of the memory budget (memoryBytes is "
                            + loop.budget().limitBytes()
                            + ")";
            case CALLBACKS ->
                    "results that wait for a slow or blocked callback fill their share of the memory"
                            + " budget (memoryBytes is "
                            + loop.budget().limitBytes()
                            + ")";
            case LEADER ->
                    view.roleView().role() == Role.LEADER
                            ? "the leader has reached maxUncommittedBytes ("
                                    + options.maxUncommittedBytes()
                                    + ") or maxUnappliedBytes ("
                                    + options.maxUnappliedBytes()
                                    + ")"
                            : "the leader has just refused a proposal because it has reached one of its limits";
        };
    }

    private Overloaded overloaded(Limit limit, long nowNanos) {
        Duration retryAfter = retryAfter(nowNanos);
        return new Overloaded(
                "group "
                        + group
                        + " is overloaded: "
                        + pendingBytes.get()
                        + " bytes of proposals and reads are pending on this host, and "
                        + describe(limit)
                        + "; nothing was done, try again after "
                        + retryAfter,
                retryAfter);
    }

    void changeOptions(RaftOptions next) {
        options = next;
    }

    /** Adds the objects that a typical turn uses, so that the host can prefetch them. */
    void addWorkingSet(List<@Nullable Object> set) {
        Collections.addAll(set, this, drainRate);
    }
}
