package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.HistoryPinning;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.node.direct.DirectCompletion;
import dev.lockstep.raft.runtime.request.DirectCalls;
import dev.lockstep.raft.spi.ReadLevel;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * A view of a local or wrapped group whose futures bypass the callback executor, because blocking
 * calls may occupy all of its threads.
 */
public sealed class DirectGroup implements GroupClient {
    private final GroupClient group;

    private DirectGroup(GroupClient group) {
        this.group = group;
    }

    /** Returns a view of a group. A remote group has its own, and is returned as it is. */
    public static GroupClient of(GroupClient group) {
        if (group instanceof DirectCompletion) {
            return group;
        }
        return group instanceof HistoryPinning ? new Pinning(group) : new DirectGroup(group);
    }

    @Override
    public GroupId id() {
        return group.id();
    }

    @Override
    public Optional<UUID> history() {
        return group.history();
    }

    @Override
    public Duration callTimeout() {
        return group.callTimeout();
    }

    @Override
    public CompletableFuture<Payload> propose(Payload command) {
        return DirectCalls.start(() -> group.propose(command));
    }

    @Override
    public CompletableFuture<Payload> proposeUrgent(Payload command) {
        return DirectCalls.start(() -> group.proposeUrgent(command));
    }

    @Override
    public CompletableFuture<RaftSession> openSession() {
        return DirectCalls.start(group::openSession).thenApply(DirectSession::new);
    }

    @Override
    public CompletableFuture<Payload> proposeOnce(SessionCommand command) {
        return DirectCalls.start(() -> group.proposeOnce(command));
    }

    @Override
    public CompletableFuture<Payload> read(Payload query, ReadLevel level) {
        return DirectCalls.start(() -> group.read(query, level));
    }

    @Override
    public CompletableFuture<Stamped> proposeStamped(Payload command) {
        return DirectCalls.start(() -> group.proposeStamped(command));
    }

    @Override
    public CompletableFuture<Stamped> readStamped(Payload query, ReadLevel level) {
        return DirectCalls.start(() -> group.readStamped(query, level));
    }

    @Override
    public CompletableFuture<EventPage> nextEvents(String topicPrefix, long afterIndex) {
        return DirectCalls.start(() -> group.nextEvents(topicPrefix, afterIndex));
    }

    private static final class Pinning extends DirectGroup implements HistoryPinning {
        Pinning(GroupClient group) {
            super(group);
        }

        @Override
        public GroupClient pinned() {
            return new Pinning(HistoryPinning.pin(super.group));
        }
    }

    private record DirectSession(RaftSession session) implements RaftSession {
        @Override
        public SessionId id() {
            return session.id();
        }

        @Override
        public CompletableFuture<Payload> propose(Payload command) {
            return DirectCalls.start(() -> session.propose(command));
        }

        @Override
        public void close() {
            session.close();
        }
    }
}
