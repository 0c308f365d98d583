package dev.lockstep.raft.node;

import dev.lockstep.raft.model.SessionId;
import java.util.concurrent.CompletableFuture;

/**
 * A {@link RaftSession} that uses application types. Created by {@link TypedClient#openSession}.
 * This class is thread-safe.
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public final class TypedSession<C, R> implements AutoCloseable {
    private final TypedClient<C, ?, R> client;
    private final RaftSession session;

    TypedSession(TypedClient<C, ?, R> client, RaftSession session) {
        this.client = client;
        this.session = session;
    }

    /** Returns the session's ID; see {@link RaftSession#id}. */
    public SessionId id() {
        return session.id();
    }

    /** Replicates a command with deduplicated retries, like {@link RaftSession#propose}. */
    public CompletableFuture<R> propose(C command) {
        return client.proposeWith(session::propose, command);
    }

    /**
     * Replicates a command like {@link RaftSession#proposeStamped}.
     *
     * @since 0.10
     */
    public CompletableFuture<TypedClient.StampedResult<R>> proposeStamped(C command) {
        return client.proposeStampedWith(session::proposeStamped, command);
    }

    /**
     * Leaves the session open in the group, like {@link RaftSession#detach}.
     *
     * @since 0.10
     */
    public SessionId detach() {
        return session.detach();
    }

    /** Refuses further commands, and ends the session once its pending commands have finished. */
    @Override
    public void close() {
        session.close();
    }
}
