package dev.lockstep.raft.node;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HistoryChanged;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.runtime.subscription.SubscriberThreads;
import dev.lockstep.raft.spi.CallTracer;
import dev.lockstep.raft.spi.ReadLevel;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The calls with which an application uses a group's state machine. Code written against this
 * interface runs unchanged on a local {@link RaftGroup} and on a remote client. All methods are
 * thread-safe and return without blocking.
 *
 * <p>A call has one of three outcomes: a response, {@link NotDone} (the call had no effect and is
 * safe to retry) or {@link OutcomeUnknown} (it may have taken effect). Futures complete on library
 * threads, which dependent stages must not block.
 *
 * <p>To wrap a client, extend {@link ForwardingGroupClient}.
 */
public interface GroupClient {
    /** Returns the group's ID. */
    GroupId id();

    /**
     * Returns the ID of the group's history, to which all log indexes belong. A group gets a new
     * one when it is created, restored or recovered. Store it with any index that you keep.
     *
     * @return the ID, which for a remote client is the one that it last met. It is empty before
     *     bootstrap or the first response
     */
    default Optional<UUID> history() {
        return Optional.empty();
    }

    /**
     * Returns the time after which a proposal or read fails: the {@code proposalTimeout} of a local
     * group, or the {@code timeout} of a remote client. Libraries on top of this interface apply it
     * to their own calls, so a wrapper should delegate this method. Default: 10 seconds.
     */
    default Duration callTimeout() {
        return Duration.ofSeconds(10);
    }

    /**
     * Returns the tracer with which libraries on top of this group record their calls. Default:
     * none.
     */
    default CallTracer callTracer() {
        return CallTracer.NONE;
    }

    /** Returns a view of this group that uses the types of its {@link TypedStateMachine}. */
    default <C, Q, R> TypedClient<C, Q, R> typed(Codecs<C, Q, R> codecs) {
        return new TypedClient<>(this, codecs);
    }

    /**
     * Returns a view of this group's events that decodes them with a codec.
     *
     * @since 0.11
     */
    default <E> TypedEvents<E> events(Codec<E> codec) {
        return new TypedEvents<>(this, codec);
    }

    /**
     * Replicates a command and applies it to the state machine.
     *
     * <p>Retrying after {@link OutcomeUnknown} may apply the command twice. Use a {@linkplain
     * #renewingSession session} for deduplicated retries.
     *
     * @param command the command, at most {@code maxPayloadBytes} long
     * @return a future that completes with the state machine's response once the command is durable
     *     on a majority and applied, or fails with {@link NotDone} or {@link OutcomeUnknown}
     */
    CompletableFuture<Payload> propose(Payload command);

    /**
     * Replicates a keep-alive like {@link #propose}, but ahead of the calls that are queued here or
     * on the leader. The command has no order among other commands. A host gives it priority only
     * if {@link dev.lockstep.raft.spi.StateMachine#isEssential} accepts it.
     *
     * <p>The future bypasses the callback executor and may complete on an I/O thread. <b>A
     * dependent stage that blocks stalls the whole host or client.</b> The default calls {@link
     * #propose}, so a wrapper around another client should forward this method.
     */
    default CompletableFuture<Payload> proposeUrgent(Payload command) {
        return propose(command);
    }

    /**
     * Returns a new session that opens and renews itself, for commands that must survive a
     * failover. This method neither fails nor contacts a host, so the result can be a field.
     */
    default RenewingSession<Payload, Payload> renewingSession() {
        return new RenewingSession<>(this, command -> command, response -> response);
    }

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
     * applied takes effect, and the others receive its response, even if validation would now
     * refuse the command. A witness cannot look that response up, and fails a refused command with
     * {@code OutcomeUnknown}.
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

    /**
     * Returns the next events that the state machine has published. Most applications use {@link
     * #subscribe} instead. The call has no deadline: it waits for a matching event, or returns an
     * empty page to report that the log has advanced. Cancel the future to stop waiting.
     *
     * @param topicPrefix selects the topics that start with it; empty for all
     * @param afterIndex the previous page's {@code throughIndex}, the index of a stamped call, 0
     *     for the start of the log, or {@link EventPage#NOW}
     * @return a future that completes with a page, or fails with a {@link NotDone} such as {@code
     *     EventsCompacted}
     * @throws IllegalArgumentException if the index is negative and not {@code NOW}
     */
    default CompletableFuture<EventPage> nextEvents(String topicPrefix, long afterIndex) {
        return ManagedFuture.failed(
                new NotDone(
                        NotDone.Reason.REFUSED,
                        getClass().getName()
                                + " does not serve events; it must override nextEvents"));
    }

    /**
     * Delivers the matching events after an index, in order and with no gap or duplicate. The
     * subscriber runs on a shared pool of daemon threads, where it may block without delaying
     * others. {@link Subscription#ended} reports failures, such as {@link HistoryChanged}.
     *
     * @param topicPrefix selects the topics that start with it; empty for all
     * @param afterIndex a {@link Subscription#index}, the index of a stamped call, or 0 for the
     *     start of the log
     * @throws IllegalArgumentException if the index is negative
     */
    default Subscription subscribe(
            String topicPrefix, long afterIndex, Consumer<EventBatch> subscriber) {
        return subscribe(topicPrefix, afterIndex, SubscriberThreads.SHARED, subscriber);
    }

    /**
     * Subscribes like {@link #subscribe(String, long, Consumer)}, on the given executor. If the
     * executor runs tasks inline, the subscriber must not block. A rejected task ends the
     * subscription.
     */
    default Subscription subscribe(
            String topicPrefix,
            long afterIndex,
            Executor executor,
            Consumer<EventBatch> subscriber) {
        return PagedSubscription.start(this, topicPrefix, afterIndex, executor, subscriber);
    }

    /**
     * Subscribes to future events. The subscriber sees no command that completed before this call,
     * and every command proposed after the future completes. Needs a quorum, and fails like a
     * linearizable read.
     */
    default CompletableFuture<Subscription> subscribeFromNow(
            String topicPrefix, Consumer<EventBatch> subscriber) {
        return PagedSubscription.startNow(this, topicPrefix, subscriber);
    }
}
