package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.Payload;
import org.jspecify.annotations.Nullable;

/**
 * Decides from their content which requests one remote client may make to one group. Called on the
 * server's network thread, so it must be fast and must not block. An exception denies the request.
 */
public interface AccessPolicy {
    /**
     * Checks a command, whether or not it is sent in a session.
     *
     * @return the command to propose, or null to deny it. To let the state machine enforce a rule
     *     that depends on its state, return the command with the client's name added. Every host
     *     must return the same for a retry
     */
    @Nullable Payload admit(Payload command);

    /** Returns whether the client may run a query, at any read level. */
    boolean allowsQuery(Payload query);

    /** Returns whether the client may receive the events of every topic that has this prefix. */
    boolean allowsEvents(String topicPrefix);

    /** Returns whether the client may open, keep alive and close sessions. */
    boolean allowsSessions();

    /** Names the right that a denied command lacks, for the client and the log, or returns null. */
    default @Nullable String missingForCommand(Payload command) {
        return null;
    }

    /** Like {@link #missingForCommand}, for a denied query. */
    default @Nullable String missingForQuery(Payload query) {
        return null;
    }

    /** Like {@link #missingForCommand}, for a denied subscription. */
    default @Nullable String missingForEvents(String topicPrefix) {
        return null;
    }

    /** Describes an admitted command that the server must log with its client, or returns null. */
    default @Nullable String auditText(Payload command) {
        return null;
    }
}
