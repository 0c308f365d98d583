package dev.lockstep.raft.runtime.group;

import dev.lockstep.raft.applied.SessionChange;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.runtime.session.SessionChanges;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Opens, renews and closes sessions on behalf of clients in other processes. Unlike a {@code
 * RaftSession}, such a session belongs to no host: it expires unless its client renews it, which it
 * can do through any replica. It also relays such a client's commands in the client's order.
 *
 * <p>All methods are thread-safe and do not block. All but {@link #propose} are safe to retry.
 */
public final class SessionRelay {
    private final GroupHandle group;

    /** Implemented by the groups that a host returns. */
    public interface Source {
        SessionRelay sessionRelay();
    }

    public SessionRelay(GroupHandle group) {
        this.group = group;
    }

    /** Returns the group's options, which include the session timeout and limits. */
    public RaftOptions options() {
        return group.options();
    }

    /**
     * Opens a session.
     *
     * @param nonce an unpredictable value that is the same in each retry
     */
    public CompletableFuture<SessionId> open(long nonce) {
        RaftOptions options = options();
        return SessionChanges.propose(
                group,
                new SessionChange.Open(
                        nonce,
                        options.maxSessions(),
                        options.maxSessionAnswers(),
                        options.sessionTimeout().toMillis()),
                index -> new SessionId(index.asLong(), nonce));
    }

    /**
     * Restarts a session's timeout.
     *
     * @param lowestUnanswered responses to lower sequence numbers are discarded; at least 1
     */
    public CompletableFuture<SessionId> keepAlive(SessionId session, long lowestUnanswered) {
        return SessionChanges.propose(
                group, new SessionChange.KeepAlive(session, lowestUnanswered), done -> session);
    }

    /**
     * Proposes like {@code GroupClient.proposeStamped}, at a place in the client's stream. The
     * command fails as {@code Overloaded} if the leader has not appended the one at {@code after}
     * in its term. The client then resends its unanswered commands in order.
     *
     * @param stream the client's random ID, or 0 to use this replica's order
     * @param position rises with each of the client's commands, and is the same in each attempt
     * @param after the position of the latest earlier session command that the client may still
     *     resend, or 0
     */
    public CompletableFuture<Stamped> propose(
            Payload command, long stream, long position, long after) {
        return group.context()
                .callbacks()
                .failStop()
                .call(() -> group.proposeStamped(command, stream, position, after));
    }

    /** Proposes like {@code GroupClient.proposeOnce}, at a place as for {@link #propose}. */
    public CompletableFuture<Payload> proposeOnce(
            SessionCommand command, long stream, long position, long after) {
        return group.context()
                .callbacks()
                .failStop()
                .call(
                        () ->
                                group.proposeOnce(
                                        command,
                                        (index, result) -> result,
                                        stream,
                                        position,
                                        after));
    }

    /**
     * Proposes like {@link #proposeOnce}, and also returns a log index at or after the command.
     *
     * @since 0.10
     */
    public CompletableFuture<Stamped> proposeOnceStamped(
            SessionCommand command, long stream, long position, long after) {
        return group.context()
                .callbacks()
                .failStop()
                .call(() -> group.proposeOnce(command, Stamped::new, stream, position, after));
    }

    /** Returns those of some sessions that have been closed or have expired, linearizably. */
    public CompletableFuture<List<SessionId>> ended(List<SessionId> sessions) {
        return SessionChanges.ended(group, List.copyOf(sessions));
    }

    /** Ends a session. Succeeds if it has already ended. */
    public CompletableFuture<SessionId> close(SessionId session) {
        return SessionChanges.propose(group, new SessionChange.Close(session), done -> session);
    }
}
