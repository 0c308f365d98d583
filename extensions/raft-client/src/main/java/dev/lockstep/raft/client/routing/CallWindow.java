package dev.lockstep.raft.client.routing;

import dev.lockstep.raft.model.Overloaded;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the first of a group's waiting commands, or of its reads, is sent or refused.
 *
 * <p>A host admits a call by its own timeout, counted from the call's arrival. It knows neither the
 * client's timeout nor how long the call has waited here. A call is therefore sent only if the
 * calls in flight are expected to take at most a third of its remaining time. Otherwise it stays
 * here, where it can still fail with a definite outcome.
 *
 * <p>That expectation only holds calls back, so a wrong one costs a round trip. A held call is
 * refused once another client's share of the queue would make it late. Two kinds of delay are not a
 * queue, and predict nothing: a pause, in which no call is answered, and the time of a call that a
 * later one has overtaken. Confined to the event loop.
 *
 * <p>The times of refusal, the shortest gap that counts as a pause, and the pace after a pause are
 * derived from that third and from {@code shortWaitNanos}, and must change with them.
 */
final class CallWindow {
    static final int MAX_CALLS = 2048;

    /** A burst starts with this many calls, and reaches the maximum when they are answered. */
    private static final int FIRST_CALLS = 256;

    /** This many new calls are always sent, so that one slow call does not hold up the others. */
    private static final int MIN_CALLS = 8;

    private static final long UNKNOWN = Long.MAX_VALUE;

    private final long timeoutNanos;

    /** The longest wait under sustained overload. */
    private final long shortWaitNanos;

    private int inFlight;

    /** The shortest response time of this host. */
    private long roundTripNanos = UNKNOWN;

    /** The part of a response time that the calls in flight do not cause. */
    private long latencyNanos = UNKNOWN;

    /** The time that each call in flight added to the latest response. */
    private long costNanos;

    /** The calls that were in flight with the one that was last answered. */
    private int depth;

    /** When the call that was last answered was made, sent and answered. */
    private long lastStartNanos;

    private long lastSentNanos;
    private long lastAnsweredNanos;

    /** The longest time without a response, as far as it still delays calls. */
    private long pauseNanos;

    private boolean overloaded;
    private long refusedNanos;
    private @Nullable Overloaded refusal;

    CallWindow(Duration timeout, long nowNanos) {
        timeoutNanos = timeout.toNanos();
        shortWaitNanos = shortWaitNanos(timeout);
        lastStartNanos = nowNanos;
        lastSentNanos = nowNanos;
        lastAnsweredNanos = nowNanos;
    }

    /** Returns the time that counts as short in relation to a timeout. */
    static long shortWaitNanos(Duration timeout) {
        return timeout.toNanos() / 10;
    }

    /** Returns whether a call may be sent now. */
    boolean fits(Call call, long nowNanos) {
        long waitedNanos = nowNanos - call.startNanos;
        if (inFlight == 0 || (inFlight < MIN_CALLS && waitedNanos < shortWaitNanos)) {
            return true;
        }
        // A backlog starts slowly, because other clients may release theirs at the same moment.
        boolean delayed = waitedNanos >= shortWaitNanos;
        int firstCalls = delayed || overloaded ? MIN_CALLS : FIRST_CALLS;
        if (inFlight
                >= Math.min(MAX_CALLS, Math.max(firstCalls, depth * MAX_CALLS / FIRST_CALLS))) {
            return false;
        }
        if (roundTripNanos == UNKNOWN || !call.canBeRefused()) {
            return true;
        }
        long remainingNanos = timeoutNanos - waitedNanos - latencyNanos;
        if (delayed && ifLong(pauseNanos) > 0 && !overloaded) {
            // A share of the remaining time would starve the client that is furthest behind.
            // Instead, each client catches up by the same time per round trip.
            return call.startNanos - lastStartNanos < roundTripNanos + shareNanos(shortWaitNanos)
                    && costNanos * inFlight <= remainingNanos;
        }
        return costNanos * inFlight <= shareNanos(remainingNanos);
    }

    /** Returns the part of a time that one client may fill, so that others can still send. */
    private static long shareNanos(long nanos) {
        return nanos / 3;
    }

    /** Returns a time without responses, or 0 if another client's share could explain it. */
    private long ifLong(long gapNanos) {
        return gapNanos > shareNanos(timeoutNanos) ? gapNanos : 0;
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
        if (overloaded) {
            return true;
        }
        long pausedNanos = ifLong(pauseOf(call, nowNanos));
        long queueNanos =
                lastAnsweredNanos - lastSentNanos - Math.max(pausedNanos, ifLong(pauseNanos));
        // A queue beyond our share holds the calls of others, which holding ours does not shorten.
        long othersNanos = queueNanos - shareNanos(timeoutNanos - (lastSentNanos - lastStartNanos));
        // Another client may add its share at any moment, but no more than a full window.
        long reserveNanos =
                Math.min(
                        shareNanos(timeoutNanos - pausedNanos),
                        shortWaitNanos + costNanos * MAX_CALLS);
        return (held || call.lastFailure instanceof Overloaded)
                && waitedNanos + Math.max(0, othersNanos) >= timeoutNanos - reserveNanos;
    }

    /** Returns how much of a call's age is explained by a pause, which may still last. */
    private long pauseOf(Call call, long nowNanos) {
        // A call that is sent again may have spent more of the pause than the one last answered.
        long earlierNanos = Math.max(0, lastStartNanos - call.startNanos);
        long gapNanos = nowNanos - lastAnsweredNanos;
        return Math.min(nowNanos - call.startNanos, Math.max(pauseNanos + earlierNanos, gapNanos));
    }

    /**
     * Shortens the wait until refusals, by this client or the host, have stopped. A refusal during
     * a pause says nothing about the load, so it does not start that.
     */
    void refused(long nowNanos) {
        overloaded |= nowNanos - lastAnsweredNanos < shortWaitNanos;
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
        // An attempt that was sent shortly before its deadline must not count as a quick one.
        boolean expired = nowNanos - call.startNanos >= timeoutNanos;
        long responseNanos = expired ? timeoutNanos : nowNanos - call.sentNanos;
        if (call.sentNanos - lastSentNanos < 0) {
            if (lastAnsweredNanos - lastSentNanos < shortWaitNanos) {
                latencyNanos = responseNanos; // a quick call has overtaken it, so it met no queue
            }
            return;
        }
        pauseNanos = expired ? 0 : pauseOf(call, nowNanos);
        lastStartNanos = call.startNanos;
        lastSentNanos = call.sentNanos;
        lastAnsweredNanos = nowNanos;
        // Queries may run concurrently, so one that is slow by itself need not delay the next.
        boolean alone = call.depth == 1 && call.isReadOnly() && !overloaded;
        latencyNanos = alone ? responseNanos : Math.min(latencyNanos, responseNanos);
        costNanos = (responseNanos - latencyNanos) / call.depth;
        roundTripNanos = Math.min(roundTripNanos, responseNanos);
        depth = call.depth;
        refusal = null;
    }

    void attemptEnded() {
        inFlight--;
    }

    /** Forgets the measurements of the former host. */
    void hostChanged() {
        roundTripNanos = UNKNOWN;
        latencyNanos = UNKNOWN;
        costNanos = 0;
        depth = 0;
        lastSentNanos = lastAnsweredNanos;
    }
}
