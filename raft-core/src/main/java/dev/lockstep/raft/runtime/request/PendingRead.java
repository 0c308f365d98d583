package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.applied.AppliedState;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.ResultAccount;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A read in flight. Several threads may complete it; the first wins. Its bytes stay counted until
 * it has both completed and left the apply queue, so that expired reads cannot pile up while a
 * state machine is stuck.
 */
public final class PendingRead {
    /** The query, or null for a barrier that only waits for the state machine. */
    public final @Nullable Payload query;

    public final long startNanos;
    public final long deadlineNanos;

    private @Nullable Function<AppliedState, Payload> inspection;

    /** The lease to recheck before delivering the result, or null. */
    private @Nullable LeaseCheck check;

    private boolean isConfirmed;

    /**
     * These two are replaced after a large result, which a read that is still queued must not keep
     * reachable, and after a barrier, which stays queued in an idle group. Any thread may see
     * either value.
     */
    private @Nullable ClientFuture<?> pending;

    private ResultReceiver receiver;

    private final PendingBytes pendingBytes;
    private final AtomicBoolean ended = new AtomicBoolean();

    /** A reference count: one until completion, plus one for each queued query task. */
    private final AtomicInteger holders = new AtomicInteger(1);

    /** Creates a read. The caller adds its weight to {@code pendingBytes}; the read releases it. */
    public PendingRead(
            @Nullable Payload question,
            long startNanos,
            long deadlineNanos,
            ClientFuture<?> caller,
            PendingBytes pendingBytes) {
        this.query = question;
        this.startNanos = startNanos;
        this.deadlineNanos = deadlineNanos;
        this.pending = caller;
        this.receiver = caller.call();
        this.pendingBytes = pendingBytes;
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
        check = checkedAgain;
    }

    /** Starts an attempt, discarding any earlier confirmation. Called on the core loop. */
    void startAttempt() {
        routed(PendingCall.Route.CORE_APPLY);
        isConfirmed = false;
        check = null;
    }

    public void routed(PendingCall.Route route) {
        ClientFuture<?> caller = pending;
        if (caller != null) {
            caller.call().routed(route);
        }
    }

    public ResultReceiver receiver() {
        return receiver;
    }

    public @Nullable LeaseCheck leaseCheck() {
        return check;
    }

    boolean isConfirmed() {
        return isConfirmed;
    }

    public long weightBytes() {
        return (long) Entry.OVERHEAD_BYTES + (query == null ? 0 : query.size());
    }

    public boolean isDone() {
        return ended.get();
    }

    /**
     * Retains the read for a query task. If this succeeds, {@link #release} must follow.
     *
     * @return false if the read has already completed
     */
    public boolean retain() {
        int before = holders.get();
        while (!isDone() && before > 0) {
            if (holders.compareAndSet(before, before + 1)) {
                routed(PendingCall.Route.APPLY);
                return true;
            }
            before = holders.get();
        }
        return false;
    }

    /** Releases one reference. */
    public void release() {
        if (holders.decrementAndGet() == 0) {
            pendingBytes.add(-weightBytes());
        }
    }

    /** Completes the read. Called on an apply thread or the completion loop. */
    public void complete(long index, Payload result) {
        ClientFuture<?> caller = pending;
        if (caller != null && end()) {
            caller.call().deliverFromLoop(() -> caller.complete(index, result), result.size());
            if (query == null || result.size() > ResultAccount.SMALL_BYTES) {
                ResultAccount account = receiver.account();
                receiver = () -> account;
                pending = null;
            }
        }
    }

    /** Fails the read. Thread-safe. */
    public void fail(NotDone cause) {
        ClientFuture<?> caller = pending;
        if (caller != null && end()) {
            caller.call().deliver(() -> caller.fail(cause));
        }
    }

    /** Ends a read that has no deadline if its caller no longer waits, and returns whether so. */
    boolean endIfAbandoned() {
        ClientFuture<?> caller = pending;
        if (deadlineNanos != Long.MAX_VALUE || caller == null || !caller.future().isDone()) {
            return false;
        }
        end();
        return true;
    }

    private boolean end() {
        boolean first = ended.compareAndSet(false, true);
        if (first) {
            release();
        }
        return first;
    }
}
