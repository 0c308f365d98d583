package dev.lockstep.raft.node;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.concurrent.CompletableFuture;

/**
 * A view of a group that encodes commands and decodes responses with {@link Codec}s. Created by
 * {@link RaftGroup#typed(Codec, Codec)}. For a {@link TypedStateMachine}, use {@link TypedClient}.
 * This class is thread-safe.
 *
 * <p>If encoding fails, the codec's exception is thrown to the caller and nothing is sent.
 *
 * @param <C> the type of commands and queries
 * @param <A> the type of responses
 */
public final class TypedGroup<C, A> {
    private final RaftGroup group;
    private final Codec<C> commands;
    private final Codec<A> responses;

    TypedGroup(RaftGroup group, Codec<C> commands, Codec<A> responses) {
        this.group = group;
        this.commands = commands;
        this.responses = responses;
    }

    /** Returns the underlying group. */
    public RaftGroup group() {
        return group;
    }

    /**
     * Replicates a command like {@link RaftGroup#propose}.
     *
     * @return a future that completes with the decoded response. If decoding fails, the future
     *     fails with an {@link OutcomeUnknown} whose message says that the command took effect
     */
    public CompletableFuture<A> propose(C command) {
        return DecodedCalls.map(group.propose(commands.encode(command)), this::commandResponse);
    }

    /**
     * Replicates a command like {@link RaftSession#propose}. The session must belong to this group.
     */
    public CompletableFuture<A> propose(RaftSession session, C command) {
        return DecodedCalls.map(session.propose(commands.encode(command)), this::commandResponse);
    }

    /**
     * Returns a new session like {@link GroupClient#renewingSession}.
     *
     * @since 0.9
     */
    public RenewingSession<C, A> renewingSession() {
        return new RenewingSession<>(group, commands::encode, this::commandResponse);
    }

    /** Performs a linearizable read like {@link RaftGroup#read(Payload)}. */
    public CompletableFuture<A> read(C query) {
        return read(query, ReadLevel.LINEARIZABLE);
    }

    /**
     * Reads like {@link RaftGroup#read(Payload, ReadLevel)}. If the response cannot be decoded, the
     * future fails with {@link NotDone} ({@code QUERY_FAILED}).
     */
    public CompletableFuture<A> read(C query, ReadLevel level) {
        return DecodedCalls.map(group.read(commands.encode(query), level), this::readResponse);
    }

    private A commandResponse(Payload response) {
        return DecodedCalls.ofCommand(responses, response);
    }

    private A readResponse(Payload response) {
        return DecodedCalls.ofRead(responses, response);
    }
}
