package dev.lockstep.raft.model;

/**
 * Signals that a call belongs to another history of the group: the group has since been created
 * again, restored or recovered, so earlier log indexes and IDs have lost their meaning. The call
 * had no effect. As after any {@link EventsCompacted}, read the current state and continue from
 * there.
 */
public final class HistoryChanged extends EventsCompacted {
    private static final long serialVersionUID = 1;

    /** Creates an exception with a detail message. */
    public HistoryChanged(String message) {
        super(message);
    }
}
