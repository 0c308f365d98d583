package dev.lockstep.raft.client.routing;

import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.client.wire.Response;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.HistoryPinning;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.node.direct.DirectCompletion;
import dev.lockstep.raft.runtime.request.CallResources;
import dev.lockstep.raft.runtime.request.DirectCalls;
import dev.lockstep.raft.runtime.request.Reachability;
import dev.lockstep.raft.runtime.request.WriteOrder;
import dev.lockstep.raft.spi.ReadLevel;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Turns the calls of a group's API into requests. */
record RemoteGroup(
        GroupId id, ClientRuntime client, boolean isDirect, GroupHistory.@Nullable Pin pin)
        implements GroupClient, DirectCompletion, HistoryPinning, Reachability, CallResources {
    static Stamped stamped(Response response) {
        return ((Response.Result) response).value();
    }

    static Payload answer(Response response) {
        return stamped(response).answer();
    }

    @Override
    public CompletableFuture<Payload> propose(Payload command) {
        return write(proposal(command), command, RemoteGroup::answer);
    }

    @Override
    public CompletableFuture<Payload> proposeUrgent(Payload command) {
        return client.call(
                Request.Propose.urgent(id.name(), Objects.requireNonNull(command, "command")),
                pin,
                RemoteGroup::answer,
                response -> {},
                true);
    }

    @Override
    public CompletableFuture<Stamped> proposeStamped(Payload command) {
        return write(proposal(command), command, RemoteGroup::stamped);
    }

    @Override
    public CompletableFuture<Payload> read(Payload query, ReadLevel level) {
        return call(query(query, level), RemoteGroup::answer);
    }

    @Override
    public CompletableFuture<Stamped> readStamped(Payload query, ReadLevel level) {
        return call(query(query, level), RemoteGroup::stamped);
    }

    @Override
    public CompletableFuture<RaftSession> openSession() {
        boolean direct = completesDirectly();
        return client.openSession(
                id.name(),
                pin,
                direct,
                response -> {
                    Response.Session opened = (Response.Session) response;
                    client.ticker().fitTimeout(opened.timeoutMillis());
                    client.ticker().speedUp();
                    RemoteSession session = new RemoteSession(id.name(), opened, client, direct);
                    client.sessions().add(session);
                    return session;
                });
    }

    @Override
    public CompletableFuture<Payload> proposeOnce(SessionCommand command) {
        Objects.requireNonNull(command.session(), "session");
        return write(
                new Request.ProposeOnce(id.name(), command),
                command.command(),
                RemoteGroup::answer);
    }

    @Override
    public CompletableFuture<EventPage> nextEvents(String topicPrefix, long afterIndex) {
        if (afterIndex < 0 && afterIndex != EventPage.NOW) {
            throw new IllegalArgumentException(
                    "afterIndex must be NOW or at least 0: " + afterIndex);
        }
        return call(
                new Request.NextEvents(
                        id.name(),
                        Objects.requireNonNull(topicPrefix, "topicPrefix"),
                        afterIndex,
                        false),
                response -> ((Response.Events) response).page());
    }

    @Override
    public Duration callTimeout() {
        return client.settings().timeout();
    }

    @Override
    public Optional<UUID> history() {
        return Optional.ofNullable(pin == null ? client.historyId(id.name()) : pin.id());
    }

    @Override
    public @Nullable Problem problem() {
        return client.problem(id.name());
    }

    @Override
    public GroupClient pinned() {
        return pin == null ? new RemoteGroup(id, client, isDirect, new GroupHistory.Pin()) : this;
    }

    @Override
    public GroupClient direct() {
        return new RemoteGroup(id, client, true, pin);
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public Runnable runAfter(long delayNanos, Runnable task) {
        return client.loop().afterFromAnyThread(delayNanos, task);
    }

    @Override
    public Object orderScope() {
        return client.orderScope(id.name());
    }

    @Override
    public @Nullable NotDone admit(int payloadBytes) {
        return client.admitWaiting(payloadBytes);
    }

    @Override
    public void readmit(int payloadBytes) {
        client.countWaiting(1, payloadBytes);
    }

    @Override
    public void release(int payloadBytes) {
        client.countWaiting(-1, payloadBytes);
    }

    @Override
    public void execute(Runnable callback) {
        client.callbacks().execute(callback);
    }

    private <T> CompletableFuture<T> write(
            Request.ToGroup request, Payload command, Function<Response, T> mapper) {
        WriteOrder.Waiting earlier = completesDirectly() ? null : WriteOrder.before(orderScope());
        return earlier == null
                ? call(request, mapper)
                : earlier.append(command, same -> call(request, mapper));
    }

    private <T> CompletableFuture<T> call(Request.ToGroup request, Function<Response, T> mapper) {
        return client.call(request, pin, mapper, response -> {}, completesDirectly());
    }

    private boolean completesDirectly() {
        return isDirect || DirectCalls.isActive();
    }

    private Request.Propose proposal(Payload command) {
        return new Request.Propose(id.name(), 0, Objects.requireNonNull(command, "command"));
    }

    private Request.Read query(Payload query, ReadLevel level) {
        return new Request.Read(
                id.name(),
                Objects.requireNonNull(level, "level"),
                Objects.requireNonNull(query, "query"));
    }
}
