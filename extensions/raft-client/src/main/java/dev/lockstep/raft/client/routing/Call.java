package dev.lockstep.raft.client.routing;

import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.client.wire.Response;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.SessionExpired;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One call of the application, over all of its attempts. Confined to the event loop once started.
 */
final class Call {
    private static final int OVERHEAD_BYTES = 256;
    private static final long MIN_BACKOFF_NANOS = 4_000_000;
    private static final int MAX_DOUBLINGS = 6;
    private static final long MAX_BACKOFF_NANOS = MIN_BACKOFF_NANOS << MAX_DOUBLINGS;

    final Request.ToGroup request;
    final Consumer<Response> completion;
    final GroupHistory.@Nullable Pin pin;
    final long startNanos;

    /** The position among the group's calls. */
    long order;

    /** The connection of the attempt in flight, if any. */
    @Nullable Connection connection;

    /** The way to the application's future, unless the client made the call for itself. */
    @Nullable Delivery<?> delivery;

    /** The session command that was sent before this one; see {@link ProposalOrder}. */
    @Nullable Call predecessor;

    /** When the latest attempt was sent, and how many were then in its {@link CallWindow}. */
    long sentNanos;

    int depth;

    long requestId;
    int failures;
    int unknownOutcomes;
    boolean mayHaveRun;
    boolean done;
    @Nullable RaftException lastFailure;

    /** The replicas left to ask after one has compacted the events; null until then. */
    @Nullable Queue<Address> otherReplicas;

    Call(Request.ToGroup request, Consumer<Response> completion) {
        this(request, null, completion);
    }

    Call(Request.ToGroup request, GroupHistory.@Nullable Pin pin, Consumer<Response> completion) {
        this(request, pin, completion, System.nanoTime());
    }

    Call(
            Request.ToGroup request,
            GroupHistory.@Nullable Pin pin,
            Consumer<Response> completion,
            long startNanos) {
        this.startNanos = startNanos;
        this.pin = pin;
        this.request = request;
        this.completion = completion;
    }

    static long weightBytes(Request request) {
        return weightBytes(request.dataBytes());
    }

    static long weightBytes(long dataBytes) {
        return OVERHEAD_BYTES + dataBytes;
    }

    /** Returns whether the application no longer waits, as after a cancellation. */
    boolean isAbandoned() {
        return delivery != null && delivery.isAbandoned();
    }

    /** Returns whether this is a command, in a session or not. */
    boolean isProposal() {
        return request instanceof Request.Proposal;
    }

    boolean isUrgent() {
        return request.isUrgent();
    }

    /** Returns whether this is a command that {@link ProposalOrder} keeps in order. */
    boolean isOrdered() {
        return isProposal() && !isUrgent();
    }

    boolean isPlainProposal() {
        return request instanceof Request.Propose;
    }

    boolean awaitsEvents() {
        return request instanceof Request.NextEvents events && events.afterIndex() != EventPage.NOW;
    }

    boolean isReadOnly() {
        return request instanceof Request.NextEvents || request instanceof Request.Read;
    }

    /** Returns whether a {@link CallWindow} applies. Sessions must survive overload. */
    boolean isWindowed() {
        return !(isUrgent()
                || awaitsEvents()
                || request instanceof Request.KeepAlive
                || request instanceof Request.CloseSession);
    }

    /** Returns whether the call certainly has had no effect so far. */
    boolean canBeRefused() {
        return !mayHaveRun || isReadOnly();
    }

    /**
     * Returns whether the caller gets a host's refusal, as it would on a member. A retry before the
     * host's hint would add to the overload. Shorter hints come from limits on the calls in flight,
     * which the next responses free.
     */
    boolean isRefusedForLong() {
        return isWindowed()
                && canBeRefused()
                && lastFailure instanceof Overloaded overloaded
                && overloaded.retryAfter().toNanos() > MAX_BACKOFF_NANOS;
    }

    /** Returns the pause before the next attempt: exponential, with jitter. */
    long backoffNanos() {
        long nanos = MIN_BACKOFF_NANOS << Math.min(failures, MAX_DOUBLINGS);
        if (lastFailure instanceof Overloaded overloaded) {
            nanos =
                    Math.max(
                            MIN_BACKOFF_NANOS,
                            Math.min(overloaded.retryAfter().toNanos(), MAX_BACKOFF_NANOS));
        }
        return nanos + ThreadLocalRandom.current().nextLong(nanos / 2);
    }

    /**
     * Returns whether a command that a host has refused as overloaded should fail instead of being
     * sent again. An attempt in the last tenth of the timeout is likely to be in flight at the
     * deadline, which would turn a definite refusal into an unknown outcome.
     */
    boolean isTooLateToRetry(Duration timeout, LongSupplier nanoTime) {
        return lastFailure instanceof Overloaded
                && isProposal()
                && !mayHaveRun
                && nanoTime.getAsLong() - startNanos
                        > timeout.toNanos() - CallWindow.shortWaitNanos(timeout);
    }

    /** Converts the failure of the last attempt into that of the whole call. */
    RaftException outcome(RaftException last) {
        if (isReadOnly()) {
            return last instanceof NotDone
                    ? last
                    : new NotDone(NotDone.Reason.NO_LEADER, last.getMessage());
        }
        if (mayHaveRun && last instanceof NotDone notDone) {
            String message =
                    "the request was sent and may have taken effect. Afterwards: "
                            + last.getMessage();
            return notDone.reason() == NotDone.Reason.SESSION_EXPIRED
                    ? new SessionExpired(message)
                    : new OutcomeUnknown(message);
        }
        return last;
    }
}
