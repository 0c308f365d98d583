package dev.lockstep.raft.node;

import java.util.concurrent.CompletableFuture;

/** Delivers events to one subscriber, in log order and one batch at a time. Thread-safe. */
public interface Subscription extends AutoCloseable {
    /**
     * Returns the index through which the subscriber has processed all matching events. Once {@link
     * #ended} is complete, a subscription after this index continues on any replica with no gap or
     * duplicate.
     */
    long index();

    /**
     * Returns a future that completes when the subscriber has returned for the last time. It
     * completes normally after {@link #close}. Otherwise it fails with the subscriber's exception
     * or with a {@code NotDone}, such as {@code EventsCompacted} or {@code SubscriberTooSlow}.
     */
    CompletableFuture<Void> ended();

    /** Stops delivery, without waiting for a batch that is being delivered. Idempotent. */
    @Override
    void close();
}
