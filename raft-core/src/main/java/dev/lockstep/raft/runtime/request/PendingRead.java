package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.applied.AppliedState;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.loop.Callbacks;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A read in flight, which is also its client's call and the task that delivers its result. Several
 * threads may complete it; the first wins. Its bytes stay counted until it has both completed and
 * left the apply queue, so that expired reads cannot pile up while a state machine is stuck.
 *
 * <p>Take the {@link #future} before the read starts: the call forgets it after a large result.
 */
public final class PendingRead<T> extends PendingCall<T> implements Runnable {
    private static final VarHandle HOLDS = field(MethodHandles.lookup(), "holds", int.class);

    private static final int INCOMPLETE = 1;
    private static final int QUEUED = 2;

    public final long startNanos;
    public final long deadlineNanos;

    private final ResultMapper<T> mapper;
    private final PendingBytes pendingBytes;
    private final int weightBytes;

    /** {@link #INCOMPLETE} until completion, plus {@link #QUEUED} per place on the apply queue. */
    private volatile int holds = INCOMPLETE;

    // The client's future keeps this object reachable, so these two are cleared with the bytes. A
    // thread that sees null too early for its purpose finds that the read has already completed.
    private @Nullable Payload query;
    private @Nullable LeaseCheck check;

    private @Nullable Function<AppliedState, Payload> inspection;
    private boolean isConfirmed;
    private boolean isCurrent;

    /** The result until it has been delivered. */
    private @Nullable Payload result;

    private long index;

    /**
     * Creates a read. The caller adds its weight to {@code pendingBytes}; the read releases it.
     *
     * @param group null if the call involves none of a host's threads
     * @param query null for a barrier, which only waits for the state machine
     */
    public PendingRead(
            Callbacks callbacks,
            @Nullable Group group,
            ResultMapper<T> mapper,
            @Nullable Payload query,
            long startNanos,
            long deadlineNanos,
            PendingBytes pendingBytes) {
        super(callbacks, group == null ? null : group.coreLoop(), group, Route.CORE_APPLY, true);
        this.mapper = mapper;
        this.query = query;
        this.weightBytes = Entry.OVERHEAD_BYTES + (query == null ? 0 : query.size());
        this.startNanos = startNanos;
        this.deadlineNanos = deadlineNanos;
        this.pendingBytes = pendingBytes;
    }

    /** Returns the query. It is null for a barrier, and may be null once the read has completed. */
    public @Nullable Payload query() {
        return query;
    }

    /** Returns whether this is a barrier without a deadline, which reports readiness. */
    public boolean reportsReadiness() {
        return deadlineNanos == Long.MAX_VALUE;
    }

    /** Makes a barrier return a part of Lockstep's own state. Called before the read starts. */
    public void inspecting(@Nullable Function<AppliedState, Payload> part) {
        inspection = part;
    }

    /** Returns the result of a barrier. Called on the apply thread. */
    public Payload inspect(AppliedState state) {
        return inspection == null ? Payload.EMPTY : inspection.apply(state);
    }

    /** Records that the leader has confirmed a read index. Called on the core loop. */
    public void confirmed(@Nullable LeaseCheck checkedAgain) {
        isConfirmed = true;
        isCurrent = true;
        check = isDone() ? null : checkedAgain;
    }

    /** Returns whether a leader has confirmed any attempt, so that the result may not be stale. */
    public boolean isCurrent() {
        return isCurrent;
    }

    /** Starts an attempt, discarding any earlier confirmation. Called on the core loop. */
    void startAttempt() {
        routed(Route.CORE_APPLY);
        isConfirmed = false;
        check = null;
    }

    /** Returns the lease to recheck before the result is delivered, or null. */
    public @Nullable LeaseCheck leaseCheck() {
        return check;
    }

    boolean isConfirmed() {
        return isConfirmed;
    }

    public long weightBytes() {
        return weightBytes;
    }

    public boolean isDone() {
        return (holds & INCOMPLETE) == 0;
    }

    /**
     * Retains the read for the apply queue. If this succeeds, {@link #release} must follow.
     *
     * @return false if the read has already completed
     */
    public boolean retain() {
        for (int before = holds; (before & INCOMPLETE) != 0; before = holds) {
            if (HOLDS.compareAndSet(this, before, before + QUEUED)) {
                routed(Route.APPLY);
                return true;
            }
        }
        return false;
    }

    /** Records that the read has left the apply queue. */
    public void release() {
        if ((int) HOLDS.getAndAdd(this, -QUEUED) == QUEUED) {
            free();
        }
    }

    /** Completes the read. Called on an apply thread or the completion loop. */
    public void complete(long index, Payload result) {
        if (end()) {
            this.index = index;
            this.result = result;
            deliverFromLoop(this, result.size());
        }
    }

    /** Completes the future with the result. Idempotent. */
    @Override
    public void run() {
        Payload response = result;
        if (response != null) {
            complete(future(), mapper.of(index, response), response.size());
            result = null;
        }
    }

    /** Fails the read. Thread-safe. */
    public void fail(NotDone cause) {
        if (end()) {
            deliver(() -> future().completeExceptionally(cause));
        }
    }

    /** Ends a read that has no deadline if its caller no longer waits, and returns whether so. */
    public boolean endIfAbandoned() {
        if (deadlineNanos != Long.MAX_VALUE || !future().isDone()) {
            return false;
        }
        end();
        return true;
    }

    /** Returns whether this call is the first to end the read. */
    private boolean end() {
        int before = (int) HOLDS.getAndBitwiseAnd(this, ~INCOMPLETE);
        if (before == INCOMPLETE) {
            free();
        }
        return (before & INCOMPLETE) != 0;
    }

    private void free() {
        query = null;
        check = null;
        pendingBytes.add(-weightBytes);
    }
}
