package dev.lockstep.raft.node;

import dev.lockstep.raft.applied.SessionChange;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.runtime.replica.GroupHandle;
import dev.lockstep.raft.runtime.replica.SessionChanges;
import java.util.concurrent.CompletableFuture;

/**
 * Opens, renews and closes sessions on behalf of clients in other processes. Unlike a {@link
 * RaftSession}, such a session belongs to no host: it expires unless its client renews it, which it
 * can do through any replica. Send its commands with {@link GroupClient#proposeOnce}.
 *
 * <p>All methods are thread-safe, do not block, and are safe to retry.
 */
public final class SessionRelay {
    private final GroupHandle group;

    SessionRelay(GroupHandle group) {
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

    /** Ends a session. Succeeds if it has already ended. */
    public CompletableFuture<SessionId> close(SessionId session) {
        return SessionChanges.propose(group, new SessionChange.Close(session), done -> session);
    }
}
