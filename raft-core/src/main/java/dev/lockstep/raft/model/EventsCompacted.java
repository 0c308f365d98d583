package dev.lockstep.raft.model;

/**
 * Signals that a replica no longer has all requested events. Read the current state with {@code
 * readStamped}, and subscribe after the index of that read. The reason is {@code REFUSED}.
 */
public class EventsCompacted extends NotDone {
    private static final long serialVersionUID = 1;

    /** Creates an exception with a detail message. */
    public EventsCompacted(String message) {
        super(Reason.REFUSED, message);
    }
}
