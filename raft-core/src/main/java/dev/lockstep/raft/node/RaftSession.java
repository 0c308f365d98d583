package dev.lockstep.raft.node;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionExpired;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.concurrent.CompletableFuture;

/**
 * A client session, in which each command takes effect at most once however often it is retried
 * (§6.3 of the Raft dissertation). All methods are thread-safe and return without blocking.
 *
 * <p>An open session sends keepalives while its host can reach the group. It expires if nothing
 * from it reaches the log for {@code sessionTimeout}, measured by log timestamps. After that every
 * command fails, and you must open a new session. Close sessions that you no longer need, because a
 * group allows only {@code maxSessions}. Most services use a {@link RenewingSession}, which opens
 * and replaces sessions by itself.
 */
public interface RaftSession extends AutoCloseable {
    /**
     * Returns the session's ID, for use with {@link RaftGroup#proposeOnce}. Do not mix that method
     * and {@link #propose} in one session: {@code propose} assigns sequence numbers from 1, and two
     * commands with the same number are treated as duplicates.
     */
    SessionId id();

    /**
     * Replicates a command, retrying across leader changes until it gets a response or {@code
     * proposalTimeout} expires. Retries are deduplicated. The commands of one thread that succeed
     * are applied in the order of its calls. Once the future is cancelled or otherwise completed,
     * the command is not sent again.
     *
     * <p>Each call is a new command. If you call this method again with the same payload after
     * {@link OutcomeUnknown}, both commands may take effect. To control retries yourself, use
     * {@link RaftGroup#proposeOnce}.
     *
     * <p>The future fails with:
     *
     * <ul>
     *   <li>{@link NotDone} if the command did not and will not take effect. The reason is {@code
     *       SESSION_FULL} if {@code maxSessionAnswers} commands have been proposed since the oldest
     *       pending one.
     *   <li>{@link OutcomeUnknown} on a timeout, if the command may have taken effect. It may still
     *       do so until a later command, proposed while no older one was pending, has succeeded.
     *   <li>{@link SessionExpired}, a subclass of {@code OutcomeUnknown}, if the session has ended
     *       and an earlier attempt may have taken effect.
     * </ul>
     *
     * @param command the command, at most {@code maxPayloadBytes} long
     * @return a future that completes with the state machine's response
     */
    CompletableFuture<Payload> propose(Payload command);

    /**
     * Replicates a command like {@link #propose}, and also returns a log index at or after it. Pass
     * the index to {@link ReadLevel#sequential} to read your own write on any replica. The default
     * refuses the command, so a wrapper around another session should forward this method.
     *
     * @since 0.10
     */
    default CompletableFuture<Stamped> proposeStamped(Payload command) {
        return ManagedFuture.failed(
                new NotDone(NotDone.Reason.REFUSED, getClass() + " must override proposeStamped"));
    }

    /**
     * Leaves the session open in the group, for {@link GroupClient#proposeOnce} in this process or
     * a later one. This object then refuses commands and sends no keepalives, and closing it or its
     * client no longer ends the session. The session expires {@code sessionTimeout} after its last
     * command.
     *
     * @return the session's ID
     * @throws UnsupportedOperationException by default, so a wrapper should forward this method
     * @since 0.10
     */
    default SessionId detach() {
        throw new UnsupportedOperationException(getClass() + " must override detach");
    }

    /** Refuses further commands, and ends the session once its pending commands have finished. */
    @Override
    void close();
}
