package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.model.Payload;

/**
 * A state machine whose data expires through scheduled commands. Those run late after an outage, so
 * a read that must be current waits for the ones that would change its response.
 */
public interface ExpiringMachine {
    /** Returns whether a response has data whose deletion was due by a log time. */
    boolean showsOverdue(Payload query, Payload response, long logMillis);
}
