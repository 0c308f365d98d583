package dev.lockstep.raft.client.routing;

import dev.lockstep.raft.model.Overloaded;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the first of a group's waiting commands, or of its reads, is sent or refused.
 *
 * <p>A host admits a call by its own timeout, counted from the call's arrival. It knows neither the
 * client's timeout nor how long the call has waited here. A call is therefore sent only if the
 * calls in flight are expected to take at most half of its remaining time. Otherwise it stays here,
 * where it can still fail with a definite outcome.
 *
 * <p>The expectation only holds calls back. A call is refused for the time that it has actually
 * waited, so a wrong expectation costs a round trip and the next response corrects it. Confined to
 * the event loop.
 */
final class CallWindow {
    static final int MAX_CALLS = 2048;

    /** A burst starts with this many calls, and then grows by {@link #GROWTH} per round trip. */
    private static final int FIRST_CALLS = 256;

    private static final int GROWTH = 8;

    /** This many new calls are always sent, so that one slow call does not hold up the others. */
    private static final int MIN_CALLS = 8;

    private static final long UNKNOWN = Long.MAX_VALUE;

    private final long timeoutNanos;

    /** The longest wait that a burst may cause. */
    private final long burstWaitNanos;

    /** The longest wait under sustained overload. */
    private final long shortWaitNanos;

    private int inFlight;

    /** The shortest response time of this host, which is taken to involve no queue. */
    private long latencyNanos = UNKNOWN;

    /** The time that each call in flight added to the latest response. */
    private long costNanos;

    /** The calls that were in flight with the one that was last answered. */
    private int depth;

    private boolean overloaded;
    private long refusedNanos;
    private @Nullable Overloaded refusal;

    CallWindow(Duration timeout) {
        timeoutNanos = timeout.toNanos();
        burstWaitNanos = timeoutNanos / 4 * 3;
        shortWaitNanos = timeoutNanos / 10;
    }

    /** Returns whether a call may be sent now. */
    boolean fits(Call call, long nowNanos) {
        long waitedNanos = nowNanos - call.startNanos;
        if (inFlight == 0 || (inFlight < MIN_CALLS && waitedNanos < shortWaitNanos)) {
            return true;
        }
        if (inFlight >= Math.min(MAX_CALLS, Math.max(FIRST_CALLS, GROWTH * depth))) {
            return false;
        }
        if (latencyNanos == UNKNOWN || !call.canBeRefused()) {
            return true;
        }
        // The smaller share keeps the host's queue short enough for other clients to send.
        long shareNanos = (timeoutNanos - waitedNanos - latencyNanos) / (overloaded ? 3 : 2);
        return costNanos * inFlight <= shareNanos;
    }

    /**
     * Returns whether a call that has not been sent should fail as overloaded. One that has only
     * waited for a leader does not.
     *
     * @param held whether the calls in flight keep it from being sent
     */
    boolean hasWaitedTooLong(Call call, boolean held, long nowNanos) {
        overloaded &= nowNanos - refusedNanos < shortWaitNanos;
        long waitedNanos = nowNanos - call.startNanos;
        if (!call.canBeRefused() || waitedNanos <= shortWaitNanos) {
            return false;
        }
        // The host's queue may hold the calls of others, which holding ours back does not shorten.
        long queueNanos = Math.min(costNanos * depth, timeoutNanos / 4);
        return overloaded
                || ((held || call.lastFailure instanceof Overloaded)
                        && waitedNanos + queueNanos > burstWaitNanos);
    }

    /** Shortens the wait until refusals, by this client or the host, have stopped. */
    void refused(long nowNanos) {
        overloaded = true;
        refusedNanos = nowNanos;
    }

    /** Returns the failure of a call that has waited too long. It is shared, to keep this cheap. */
    Overloaded refusal(String group) {
        if (refusal == null) {
            refusal = newRefusal(group);
        }
        return refusal;
    }

    private Overloaded newRefusal(String group) {
        Duration retryAfter =
                Duration.ofNanos(
                        Math.max(shortWaitNanos, Math.min(costNanos * inFlight, timeoutNanos)) / 2);
        return new Overloaded(
                "group "
                        + group
                        + " completes this client's calls more slowly than they are made, and is not"
                        + " expected to finish this one within the client's timeout ("
                        + Duration.ofNanos(timeoutNanos)
                        + "); nothing was done, try again after "
                        + retryAfter,
                retryAfter);
    }

    void sent(Call call, long nowNanos) {
        call.sentNanos = nowNanos;
        call.depth = ++inFlight;
    }

    /** Learns from an attempt that has succeeded, or was still in flight at its deadline. */
    void measure(Call call, long nowNanos) {
        long responseNanos = nowNanos - call.sentNanos;
        latencyNanos = Math.min(latencyNanos, responseNanos);
        costNanos = (responseNanos - latencyNanos) / call.depth;
        depth = call.depth;
        refusal = null;
    }

    void attemptEnded() {
        inFlight--;
    }

    /** Forgets the measurements of the former host. */
    void hostChanged() {
        latencyNanos = UNKNOWN;
        costNanos = 0;
        depth = 0;
    }
}
