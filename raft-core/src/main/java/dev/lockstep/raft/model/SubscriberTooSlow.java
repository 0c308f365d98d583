package dev.lockstep.raft.model;

/** Signals that newer events displaced the requested ones from the replica's event buffer. */
public final class SubscriberTooSlow extends EventsCompacted {
    private static final long serialVersionUID = 1;

    /** Creates an exception with a detail message. */
    public SubscriberTooSlow(String message) {
        super(message);
    }
}
