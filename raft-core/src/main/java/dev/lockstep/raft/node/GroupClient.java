package dev.lockstep.raft.node;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.concurrent.CompletableFuture;

/**
 * The calls with which an application uses a group's state machine. Code written against this
 * interface runs unchanged on a local {@link RaftGroup} and on a remote client. All methods are
 * thread-safe and return without blocking.
 *
 * <p>A call has one of three outcomes: a response, {@link NotDone} (the call had no effect and is
 * safe to retry) or {@link OutcomeUnknown} (it may have taken effect). Futures complete on library
 * threads, which dependent stages must not block.
 */
public interface GroupClient {
    /** Returns the group's ID. */
    GroupId id();

    /**
     * Replicates a command and applies it to the state machine.
     *
     * <p>Retrying after {@link OutcomeUnknown} may apply the command twice. Use a {@linkplain
     * #openSession session} for deduplicated retries.
     *
     * @param command the command, at most {@code maxPayloadBytes} long
     * @return a future that completes with the state machine's response once the command is durable
     *     on a majority and applied, or fails with {@link NotDone} or {@link OutcomeUnknown}
     */
    CompletableFuture<Payload> propose(Payload command);

    /**
     * Opens a client session, in which retried commands are deduplicated.
     *
     * @return a future that completes with the session, or fails with {@link NotDone} ({@code
     *     TOO_MANY_SESSIONS}) if the group already has {@code maxSessions}
     */
    CompletableFuture<RaftSession> openSession();

    /**
     * Replicates a session command whose sequence number is chosen by the caller. The session may
     * have been opened on any host, so a client can retry through another host after a failure.
     *
     * <p>Attempts with the same session and sequence number are one command. The first to be
     * applied takes effect, and the others receive its response.
     *
     * @param command the command with its session and sequence number
     * @return a future that completes with the state machine's response to this attempt or an
     *     earlier one. {@link NotDone} describes this call only: an earlier call may have taken
     *     effect, even if the reason is {@code SESSION_EXPIRED}
     */
    CompletableFuture<Payload> proposeOnce(SessionCommand command);

    /**
     * Performs a linearizable read on the state machine, without writing to the log. The response
     * reflects every command acknowledged on any host before this call.
     *
     * @param query the query to pass to the state machine
     * @return a future that completes with the response, or fails with {@link NotDone}
     */
    default CompletableFuture<Payload> read(Payload query) {
        return read(query, ReadLevel.LINEARIZABLE);
    }

    /**
     * Queries the state machine at the given consistency level, without writing to the log.
     *
     * @param query the query to pass to the state machine
     * @param level how fresh the response must be
     * @return a future that completes with the response, or fails with {@link NotDone}
     */
    CompletableFuture<Payload> read(Payload query, ReadLevel level);

    /**
     * Replicates a command like {@link #propose}, and also returns its log index. Pass the index to
     * {@link ReadLevel#sequential} to read your own write on any replica.
     */
    CompletableFuture<Stamped> proposeStamped(Payload command);

    /**
     * Reads like {@link #read(Payload, ReadLevel)}, and also returns the last log index that the
     * response reflects.
     */
    CompletableFuture<Stamped> readStamped(Payload query, ReadLevel level);
}
