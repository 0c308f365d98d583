package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.core.role.Allowance;
import dev.lockstep.raft.core.state.BacklogLimits;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.log.HostLogMemory;
import dev.lockstep.raft.runtime.loop.CallbackBacklog;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.options.OptionsSource;
import dev.lockstep.raft.runtime.request.PendingBytes;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.MemoryBudget;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * Applies backpressure: bounds a group's pending local requests, and refuses the excess on the
 * caller's thread.
 *
 * <p>Under overload, refusals must be cheap or they slow down accepted requests. Proposals that the
 * leader is expected to refuse are therefore never sent to it, and refusals within one millisecond
 * share an exception. Thread-safe unless noted.
 */
public final class AdmissionControl {
    private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** A remote leader is tried again after the clients' retry hint divided by this value. */
    private static final int LEADER_RETRY_DIVISOR = 16;

    /** Waiting commands leave space for the pending bytes divided by this value. */
    private static final int RESERVE_DIVISOR = 8;

    private static final AtomicLongFieldUpdater<AdmissionControl> PROPOSED =
            AtomicLongFieldUpdater.newUpdater(AdmissionControl.class, "proposedBytes");
    private static final AtomicLongFieldUpdater<AdmissionControl> OTHER =
            AtomicLongFieldUpdater.newUpdater(AdmissionControl.class, "otherBytes");

    private final GroupId group;
    private final Clock clock;
    private final MemoryBudget budget;
    private final HostLogMemory logMemory;
    private final OptionsSource source;
    private final GroupView view;
    private final PendingBytes pendingBytes;
    private final CallbackBacklog callbacks;
    private final DrainRate drainRate;

    /** The total bytes of the proposals admitted so far. */
    private volatile long proposedBytes;

    /** The total bytes of all other requests admitted so far. */
    private volatile long otherBytes;

    /** The part of {@link #proposedBytes} that has reached a replica. Confined to the core loop. */
    private long takenBytes;

    /**
     * Published once per turn: {@link #proposedBytes} minus this is what the leader has not
     * committed, including a burst that is still on its way to it.
     */
    private volatile long settledBytes;

    private volatile @Nullable CachedRefusal last;
    private volatile @Nullable LeaderRefusal leaderRefusal;

    private record CachedRefusal(Overloaded cause, Limit limit, long atNanos) {}

    /**
     * The leader's last refusal, which is repeated without asking it.
     *
     * @param local the exception if this replica is that leader, or else null
     */
    private record LeaderRefusal(@Nullable Overloaded local, Duration hint, long untilNanos) {}

    /** The kinds of requests, which differ in the limits that apply to them. */
    public enum Kind {
        PROPOSAL,

        /**
         * A keep-alive. It may exceed the memory budget and the configured limits by a small
         * allowance, and only the leader decides whether the leader can take it.
         */
        ESSENTIAL,

        READ
    }

    /** The reason for a refusal. */
    enum Limit {
        GROUP_PENDING,
        HOST_PENDING,
        HOST_ENTRIES,
        MEMORY,
        CALLBACKS,
        LEADER
    }

    public AdmissionControl(
            GroupId group,
            Clock clock,
            MemoryBudget budget,
            HostLogMemory logMemory,
            OptionsSource source,
            GroupView view,
            PendingBytes pendingBytes,
            CallbackBacklog callbacks,
            DrainRate drainRate) {
        this.group = group;
        this.clock = clock;
        this.budget = budget;
        this.logMemory = logMemory;
        this.source = source;
        this.view = view;
        this.pendingBytes = pendingBytes;
        this.callbacks = callbacks;
        this.drainRate = drainRate;
    }

    /**
     * Admits a request and returns null, or returns the refusal. An admitted request is counted
     * until it completes. For a proposal, {@link #taken} or {@link #withdrawn} must follow.
     */
    public @Nullable Overloaded admit(Kind kind, long weight) {
        if (kind == Kind.PROPOSAL) {
            Overloaded expected = expectedFromLeader(weight);
            if (expected != null) {
                return expected;
            }
        }
        boolean essential = kind == Kind.ESSENTIAL;
        if (!essential && callbacks.isFull()) {
            return refusal(Limit.CALLBACKS);
        }
        if (!pendingBytes.fitsBudget(weight, essential)) {
            return refusal(Limit.MEMORY);
        }
        RaftOptions options = source.options();
        long before = pendingBytes.getAndAdd(weight);
        long allowance = essential ? Allowance.bytes(options) : 0;
        boolean groupIsFull = before > 0 && before + weight - allowance > options.maxPendingBytes();
        long hostLimit = options.hostPendingBytes() + allowance;
        if (groupIsFull || !pendingBytes.fitsHost(hostLimit, essential ? 0 : before, weight)) {
            pendingBytes.add(-weight);
            return refusal(groupIsFull ? Limit.GROUP_PENDING : Limit.HOST_PENDING);
        }
        if (kind == Kind.READ) {
            OTHER.addAndGet(this, weight);
        } else {
            PROPOSED.addAndGet(this, weight);
        }
        return null;
    }

    /**
     * Admits a command that waits for its session, unless that would leave no reserve. A producer
     * that sends until it is refused then leaves space for the group's other calls.
     */
    public @Nullable Overloaded admitWaiting(long weight) {
        long held = pendingBytes.get();
        long reserve = held / RESERVE_DIVISOR;
        RaftOptions options = source.options();
        if (!pendingBytes.fitsBudget(weight + reserve, false)) {
            return refusal(Limit.MEMORY);
        } else if (held + reserve > options.maxPendingBytes()) {
            return refusal(Limit.GROUP_PENDING);
        } else if (!pendingBytes.fitsHost(options.hostPendingBytes() - reserve, held, weight)) {
            return refusal(Limit.HOST_PENDING);
        }
        return admit(Kind.READ, weight);
    }

    /** Returns the refusal of a read that has no query and no deadline, or null. */
    public @Nullable Overloaded refusalOfBarrier() {
        if (pendingBytes.get() > source.options().maxPendingBytes()) {
            return refusal(Limit.GROUP_PENDING);
        }
        return pendingBytes.fitsBudget(0, true) ? null : refusal(Limit.MEMORY);
    }

    /** Admits and counts a request regardless of the limits. */
    public void accept(long weight) {
        pendingBytes.add(weight);
        OTHER.addAndGet(this, weight);
    }

    /** Releases an admitted proposal that failed because there is no replica. */
    public void withdrawn(long weight) {
        PROPOSED.addAndGet(this, -weight);
        pendingBytes.add(-weight);
    }

    /** Records that a proposal has reached the replica. Called on the core loop. */
    public void taken(long weight) {
        takenBytes += weight;
    }

    /**
     * Updates the estimates after the view has been refreshed. Called on the core loop.
     *
     * @param refusedBytes the total that leaders have refused, which does not count as drained
     * @return whether any proposal or read is pending
     */
    public boolean viewUpdated(long refusedBytes, long nowNanos) {
        long settled = takenBytes - view.uncommittedBytes();
        if (settledBytes != settled) {
            settledBytes = settled;
        }
        if (leaderRefusal != null && standingRefusal() == null) {
            leaderRefusal = null; // so that callers need not read the clock
        }
        long waiting = pendingBytes.get();
        drainRate.update(proposedBytes + otherBytes - waiting - refusedBytes, waiting, nowNanos);
        return waiting != 0;
    }

    /**
     * Repeats the local leader's refusal for as long as a follower would, or until it is called
     * with null. Called on the core loop.
     */
    public void queueFull(@Nullable Overloaded cause) {
        leaderRefusal =
                cause == null
                        ? null
                        : new LeaderRefusal(
                                cause,
                                Duration.ZERO,
                                repeatUntil(cause.retryAfter(), clock.nanoTime()));
    }

    /** Records a remote leader's overload refusal and retry hint. Called on the core loop. */
    public void refusedByLeader(Duration hint, long nowNanos) {
        leaderRefusal =
                new LeaderRefusal(null, hint, repeatUntil(retryAfter(hint, nowNanos), nowNanos));
    }

    private static long repeatUntil(Duration retryAfter, long nowNanos) {
        return nowNanos + retryAfter.toNanos() / LEADER_RETRY_DIVISOR;
    }

    private @Nullable LeaderRefusal standingRefusal() {
        LeaderRefusal refusal = leaderRefusal;
        return refusal != null && clock.nanoTime() - refusal.untilNanos() < 0 ? refusal : null;
    }

    private boolean leads() {
        return view.roleView().role() == Role.LEADER;
    }

    /**
     * Returns whether this replica leads with uncommitted entries while the host's cache is
     * overfull.
     */
    public boolean isCacheOverfull() {
        return leads() && view.uncommittedBytes() > 0 && logMemory.isOverfull();
    }

    /** Estimates the time until half of the pending bytes have completed. */
    public Duration retryHint() {
        return drainRate.timeToDrainHalf(pendingBytes.get(), clock.nanoTime());
    }

    private Duration retryAfter(Duration leadersHint, long nowNanos) {
        Duration own = drainRate.timeToDrainHalf(pendingBytes.get(), nowNanos);
        return !leads() && own.compareTo(leadersHint) < 0 ? leadersHint : own;
    }

    /** Returns the refusal that the leader is expected to give a proposal, or null. */
    @Nullable Overloaded expectedFromLeader(long weight) {
        LeaderRefusal standing = standingRefusal();
        if (standing != null && standing.local() != null) {
            return standing.local();
        }
        if (!leads()) {
            return standing == null ? null : refusal(Limit.LEADER);
        }
        long uncommitted = proposedBytes - settledBytes;
        if (BacklogLimits.areExceeded(
                source.options(), uncommitted, view.unappliedBytes(), weight)) {
            return refusal(Limit.LEADER);
        }
        return isCacheOverfull() ? refusal(Limit.HOST_ENTRIES) : null;
    }

    /** Returns the exception for a request refused now. */
    Overloaded refusal(Limit limit) {
        long nowNanos = clock.nanoTime();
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
        RaftOptions options = source.options();
        return switch (limit) {
            case GROUP_PENDING -> "max-pending-bytes is " + options.maxPendingBytes();
            case HOST_PENDING ->
                    "host-pending-bytes is " + options.hostPendingBytes() + " for all groups";
            case HOST_ENTRIES ->
                    "the entries in flight exceed host-cache-bytes plus host-pending-bytes";
            case MEMORY ->
                    "requests fill their share of the memory budget (memory-bytes is "
                            + budget.limitBytes()
                            + ")";
            case CALLBACKS ->
                    "results that wait for a slow or blocked callback fill their share of the memory"
                            + " budget (memory-bytes is "
                            + budget.limitBytes()
                            + ")";
            case LEADER ->
                    leads()
                            ? "the leader has reached max-uncommitted-bytes ("
                                    + options.maxUncommittedBytes()
                                    + ") or max-unapplied-bytes ("
                                    + options.maxUnappliedBytes()
                                    + ")"
                            : "the leader has just refused a proposal because it has reached one of its limits";
        };
    }

    private Overloaded overloaded(Limit limit, long nowNanos) {
        LeaderRefusal standing = standingRefusal();
        Duration retryAfter =
                retryAfter(standing == null ? Duration.ZERO : standing.hint(), nowNanos);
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

    /** Returns the size of the group's pending requests. */
    public PendingBytes pendingBytes() {
        return pendingBytes;
    }
}
