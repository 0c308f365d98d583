package dev.lockstep.raft.node;

import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.spi.CallTracer;
import dev.lockstep.raft.spi.ReadLevel;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * A base class for wrappers of a local or remote group. It forwards every call, including those
 * that later releases add, so a subclass overrides only the calls that it changes.
 *
 * <p>Typed views, subscriptions, {@link #renewingSession} and {@link #read(Payload)} use this
 * wrapper's other methods. A session's commands do not: override {@link #openSession} to see them.
 *
 * <p>Call the delegate on the caller's thread, and do not block in a dependent stage. The calls
 * behind locks then bypass the callback executor, as they do without a wrapper.
 */
public abstract class ForwardingGroupClient implements GroupClient, HistoryPinning {
    private final GroupClient delegate;

    /** Creates a wrapper of a group. */
    protected ForwardingGroupClient(GroupClient delegate) {
        this.delegate = Objects.requireNonNull(delegate, "delegate");
    }

    static GroupClient delegateOf(ForwardingGroupClient wrapper) {
        return wrapper.delegate;
    }

    /** Returns a wrapper like this one around another view of the same group. */
    protected abstract GroupClient wrap(GroupClient view);

    @Override
    @SuppressWarnings("ReferenceEquality") // a group that needs no view returns itself
    public GroupClient pinned() {
        GroupClient view = HistoryPinning.pin(delegate);
        return view == delegate ? this : wrap(view);
    }

    @Override
    public GroupId id() {
        return delegate.id();
    }

    @Override
    public Optional<UUID> history() {
        return delegate.history();
    }

    @Override
    public Duration callTimeout() {
        return delegate.callTimeout();
    }

    @Override
    public CallTracer callTracer() {
        return delegate.callTracer();
    }

    @Override
    public CompletableFuture<Payload> propose(Payload command) {
        return delegate.propose(command);
    }

    @Override
    public CompletableFuture<Payload> proposeUrgent(Payload command) {
        return delegate.proposeUrgent(command);
    }

    @Override
    public CompletableFuture<RaftSession> openSession() {
        return delegate.openSession();
    }

    @Override
    public CompletableFuture<Payload> proposeOnce(SessionCommand command) {
        return delegate.proposeOnce(command);
    }

    @Override
    public CompletableFuture<Payload> read(Payload query, ReadLevel level) {
        return delegate.read(query, level);
    }

    @Override
    public CompletableFuture<Stamped> proposeStamped(Payload command) {
        return delegate.proposeStamped(command);
    }

    @Override
    public CompletableFuture<Stamped> readStamped(Payload query, ReadLevel level) {
        return delegate.readStamped(query, level);
    }

    @Override
    public CompletableFuture<EventPage> nextEvents(String topicPrefix, long afterIndex) {
        return delegate.nextEvents(topicPrefix, afterIndex);
    }
}
