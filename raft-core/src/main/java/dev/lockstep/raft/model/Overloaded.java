package dev.lockstep.raft.model;

import java.time.Duration;

/**
 * Signals backpressure: the call was refused because a bounded queue is full, or because the state
 * machine is not expected to reach it before its deadline. It had no effect and can be retried
 * after {@link #retryAfter}.
 *
 * <p>To keep refusals cheap, this exception has no stack trace, and concurrent calls may share one
 * instance.
 */
public final class Overloaded extends NotDone {
    private static final long serialVersionUID = 1;

    private final Duration retryAfter;

    /** Creates an exception with a detail message and a suggested retry delay. */
    public Overloaded(String message, Duration retryAfter) {
        this(message, retryAfter, false);
    }

    private Overloaded(String message, Duration retryAfter, boolean traced) {
        super(Reason.OVERLOADED, message, traced);
        this.retryAfter = retryAfter;
    }

    @Override
    RaftException copy() {
        return new Overloaded(getMessage(), retryAfter, true);
    }

    /**
     * Returns the suggested retry delay: the estimated time for half of this host's backlog to
     * drain at the current rate. Concurrent callers get the same value, so add jitter.
     */
    public Duration retryAfter() {
        return retryAfter;
    }
}
