package dev.lockstep.raft.client;

import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.client.wire.FrameHandler;
import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.client.wire.Response;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.runtime.group.SessionRelay;
import dev.lockstep.raft.runtime.result.ResultAccount;
import dev.lockstep.raft.spi.ReadLevel;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Authorizes the requests of one connection and runs them on the host. Runs on the event loop. */
final class RequestDispatcher {
    private record Refusal(long epoch, RaftException cause) {}

    private static final int MAX_REFUSALS = 1024;

    /** This many small urgent commands of a connection may exceed its client's limits. */
    private static final int RESERVED_REQUESTS = 64;

    private static final int RESERVED_REQUEST_BYTES = 1024;

    private final ServerRuntime server;
    private final ClientIdentity client;
    private final RequestAuthorizer authorizer;
    private final ClientQuota quota;
    private final ConnectionMemory memory;
    private final BiConsumer<Long, Response> responses;
    private final Map<String, ServedGroup> batchGroups = new HashMap<>();
    private final Map<String, Refusal> refusals = new HashMap<>();
    private final Subscriptions subscriptions;

    /** With linear probing, removing one of many consecutive IDs would visit all later ones. */
    private final Map<Long, CompletableFuture<?>> proposals = new HashMap<>();

    private final Set<String> described = new HashSet<>();
    private final ExpectedHistories histories = new ExpectedHistories();
    private @Nullable String lastValidGroup;
    private boolean authorized;
    private int running;
    private int runningUrgent;

    RequestDispatcher(
            ServerRuntime server,
            ClientIdentity client,
            ClientQuota quota,
            ConnectionMemory memory,
            BiConsumer<Long, Response> responses,
            BiConsumer<Long, Response> pages) {
        this.server = server;
        this.client = client;
        this.authorizer =
                new RequestAuthorizer(server.security().authorizers(), client, server::warn);
        this.quota = quota;
        this.memory = memory;
        this.responses = responses;
        this.subscriptions =
                new Subscriptions(
                        server,
                        quota,
                        memory,
                        (request, page) -> sendable(request, authorized(request, page)),
                        // A failure counts as a response, which stops a client that does not read.
                        (id, response) ->
                                (response instanceof Response.Events ? pages : responses)
                                        .accept(id, response));
    }

    Subscriptions subscriptions() {
        return subscriptions;
    }

    /** Returns whether any request has been allowed. */
    boolean wasAuthorized() {
        return authorized;
    }

    /** Returns whether a request, other than an idle one for events, awaits its response. */
    boolean isBusy() {
        return running > 0 || subscriptions.hasReady();
    }

    void renewToken(String token) {
        authorizer.renewToken(token);
    }

    void endOfBatch() {
        batchGroups.clear();
    }

    /** Ends a wait for events, or keeps a command that the host still holds from being sent. */
    void cancel(long id) {
        subscriptions.cancel(id);
        CompletableFuture<?> waiting = proposals.get(id);
        if (waiting != null) {
            waiting.cancel(false);
        }
    }

    /** Sends the members of the client's groups, which may have changed since its last probe. */
    void refer() {
        for (String group : described) {
            if (authorizer.recheck(new Request.Describe(group, null)) != null) {
                continue;
            }
            try {
                responses.accept(
                        0L, ServedGroup.find(server.host(), group).describe(server.host()));
            } catch (NotDone e) {
                ServerRuntime.LOG.debug("Cannot refer client {} to other hosts", client, e);
            }
        }
    }

    void dispatch(long id, Request.ToGroup request) {
        if (subscriptions.contains(id)) {
            throw new IllegalArgumentException("request ID " + id + " is in use");
        }
        ServedGroup served;
        Request.ToGroup sent = request;
        try {
            request = authorize(sent);
            if (request instanceof Request.Describe describe) {
                histories.record(describe);
            }
            server.requireOpen();
            if (request instanceof Request.Describe
                    && server.host().group(request.group()) == null) {
                referToOthers(List.of());
            }
            served =
                    batchGroups.computeIfAbsent(
                            request.group(), name -> ServedGroup.find(server.host(), name));
            if (request instanceof Request.Describe) {
                described.add(request.group());
                Response.View view = served.describe(server.host());
                if (!view.hasLeader()) {
                    referToOthers(view.members()); // the group may have moved without this replica
                }
                responses.accept(id, view);
                return;
            }
            histories.check(request.group(), served);
            if (request instanceof Request.NextEvents events && events.afterIndex() >= 0) {
                if (events.needsLeader()) {
                    served.requireLeader();
                }
                subscriptions.add(id, events, served.group());
                return;
            }
            admit(request, served);
        } catch (NotDone e) {
            fail(id, request, e);
            return;
        }
        running++;
        runningUrgent += request.isUrgent() ? 1 : 0;
        try {
            Request.ToGroup admitted = request;
            ServedGroup.start(
                    served.group(),
                    () -> {
                        start(id, admitted, sent, served);
                        return admitted;
                    });
        } catch (IllegalArgumentException e) {
            finish(
                    id,
                    request,
                    new Response.Failure(
                            new NotDone(
                                    NotDone.Reason.REFUSED, "invalid request: " + e.getMessage())));
        } catch (RuntimeException e) {
            finish(id, request, failure(e));
        }
    }

    private void referToOthers(List<Address> known) {
        List<Address> others = server.otherHosts().except(known);
        if (!others.isEmpty()) {
            responses.accept(0L, new Response.View(Response.View.UNUSABLE, 0, others, null));
        }
    }

    private Request.ToGroup authorize(Request.ToGroup request) {
        String group = request.group();
        if (!group.equals(lastValidGroup)) {
            lastValidGroup = GroupId.of(group).name();
        }
        Request.ToGroup admitted = authorizer.authorize(request);
        authorized = true;
        return admitted;
    }

    private void admit(Request.ToGroup request, ServedGroup served) {
        Refusal earlier = refusals.get(request.group());
        if (earlier != null
                && request instanceof Request.Proposal proposal
                && proposal.epoch() == earlier.epoch) {
            // If this one succeeded, the earlier one could not be retried in order.
            throw earlier.cause;
        }
        if (needsLeader(request)) {
            served.requireLeader();
        }
        boolean reserved =
                request.isUrgent()
                        && request.dataBytes() <= RESERVED_REQUEST_BYTES
                        && runningUrgent < RESERVED_REQUESTS;
        quota.acquire(request, reserved);
        try {
            memory.acquire(request, reserved);
        } catch (NotDone e) {
            quota.release(request);
            throw e;
        }
    }

    private static boolean needsLeader(Request request) {
        if (request instanceof Request.Read read) {
            return read.level() instanceof ReadLevel.Linearizable
                    || read.level() instanceof ReadLevel.Lease;
        }
        return true;
    }

    /** Runs {@code request}, which is what the policies made of {@code sent}. */
    private void start(long id, Request.ToGroup request, Request.ToGroup sent, ServedGroup served) {
        RaftGroup group = served.group();
        SessionRelay sessions = served.sessions();
        Duration timeout = sessions.options().sessionTimeout();
        String name = request.group();
        switch (request) {
            case Request.Propose proposal ->
                    relay(
                            id,
                            request,
                            sent,
                            served.propose(
                                    authorizer.policies(),
                                    () ->
                                            sessions.propose(
                                                    proposal.command(),
                                                    proposal.stream(),
                                                    proposal.position(),
                                                    proposal.after())),
                            Response.Result::new);
            case Request.Read read ->
                    relay(
                            id,
                            request,
                            sent,
                            memory.results()
                                    .read(() -> group.readStamped(read.query(), read.level())),
                            Response.Result::new);
            case Request.NextEvents events ->
                    relay(
                            id,
                            request,
                            sent,
                            group.nextEvents(events.prefix(), events.afterIndex()),
                            Response.Events::new);
            case Request.ProposeOnce once -> {
                quota.renewSession(name, once.command().session(), timeout);
                relay(
                        id,
                        request,
                        sent,
                        served.propose(
                                authorizer.policies(),
                                () ->
                                        sessions.proposeOnceStamped(
                                                once.command(),
                                                once.stream(),
                                                once.position(),
                                                once.after())),
                        Response.Result::new);
            }
            case Request.KeepAlive alive -> {
                quota.renewSession(name, alive.session(), timeout);
                relay(
                        id,
                        request,
                        sent,
                        sessions.keepAlive(alive.session(), alive.lowestUnanswered()),
                        session -> new Response.Done());
            }
            case Request.CloseSession close -> {
                relay(
                        id,
                        request,
                        sent,
                        sessions.close(close.session()),
                        session -> {
                            quota.closeSession(name, session);
                            return new Response.Done();
                        });
            }
            case Request.Describe _ -> throw new AssertionError("dispatch answers " + request);
            case Request.OpenSession open -> {
                quota.reserveSession();
                CompletableFuture<SessionId> opened = sessions.open(open.nonce());
                var unused =
                        opened.whenCompleteAsync(
                                (session, cause) -> quota.sessionOpened(name, session, timeout),
                                server.loop());
                relay(
                        id,
                        request,
                        sent,
                        opened,
                        session ->
                                new Response.Session(
                                        session,
                                        timeout.toMillis(),
                                        sessions.options().maxSessionAnswers()));
            }
        }
    }

    private <T> void relay(
            long id,
            Request.ToGroup request,
            Request.ToGroup sent,
            CompletableFuture<T> result,
            Function<T, Response> mapper) {
        if (request instanceof Request.Proposal) {
            proposals.put(id, result);
        }
        // An immediate refusal must be recorded before the next proposal is read.
        Executor executor = result.isDone() ? this::runOnLoop : server.loop();
        ResultAccount results = memory.results();
        var unused =
                results.watch(result)
                        .handle(
                                (value, cause) -> {
                                    // Charged on this thread, before the state machine builds the
                                    // next.
                                    long bytes = chargedBytes(value);
                                    if (bytes > 0) {
                                        results.charge(bytes);
                                    }
                                    executor.execute(
                                            () -> {
                                                Response response =
                                                        cause == null
                                                                ? mapper.apply(value)
                                                                : failure(cause);
                                                try {
                                                    finish(id, request, authorized(sent, response));
                                                } finally {
                                                    results.release(bytes);
                                                }
                                            });
                                    return id;
                                });
    }

    /** Returns the response, or a failure in its place if the client has lost the right to it. */
    private Response authorized(Request.ToGroup sent, Response response) {
        // The failure of a query can quote the state.
        boolean revealsState =
                response instanceof Response.Result
                        || response instanceof Response.Events
                        || sent instanceof Request.Read;
        RaftException denial = revealsState ? authorizer.recheck(sent) : null;
        return denial == null ? response : new Response.Failure(denial);
    }

    private static long chargedBytes(@Nullable Object result) {
        Object data = result instanceof Stamped stamped ? stamped.answer() : result;
        return data instanceof Payload payload && payload.size() > ResultAccount.SMALL_BYTES
                ? payload.size()
                : 0;
    }

    private void runOnLoop(Runnable task) {
        if (server.loop().inLoop()) {
            task.run();
        } else {
            server.loop().execute(task);
        }
    }

    static Response failure(Throwable cause) {
        RaftException known = RaftException.in(cause);
        return new Response.Failure(
                known != null ? known : new OutcomeUnknown("the request ended with " + cause));
    }

    private void finish(long id, Request.ToGroup request, Response response) {
        running--;
        runningUrgent -= request.isUrgent() ? 1 : 0;
        quota.release(request);
        memory.release(request);
        if (request instanceof Request.Proposal) {
            proposals.remove(id);
        }
        if (response instanceof Response.Failure failure) {
            fail(id, request, failure.cause());
        } else {
            responses.accept(id, bounded(request, response));
        }
    }

    /** Returns the response, or a failure in its place if it cannot be sent. */
    private static Response sendable(Request request, Response response) {
        long bytes = response.dataBytes();
        if (bytes > FrameHandler.MAX_RESPONSE_BYTES) {
            String problem = "response of " + bytes + " bytes is too large to send";
            return new Response.Failure(
                    request instanceof Request.Proposal
                            ? new OutcomeUnknown("the command was applied, but its " + problem)
                            : new NotDone(
                                    NotDone.Reason.TOO_LARGE, "the " + problem + "; ask for less"));
        }
        return response;
    }

    private Response bounded(Request request, Response response) {
        if (response.dataBytes() > ResultAccount.SMALL_BYTES
                && !(request instanceof Request.Proposal)
                && quota.hasTooManyUnsentBytes()) {
            return new Response.Failure(
                    ClientQuota.overloaded(
                            "client-server.max-bytes-per-client in unread responses"));
        }
        return sendable(request, response);
    }

    private void fail(long id, Request.ToGroup request, RaftException cause) {
        Response.Failure failure = new Response.Failure(cause);
        // Epoch 0 stands for a command that has no order.
        if (request instanceof Request.Proposal proposal
                && proposal.epoch() != 0
                && !proposal.isUrgent()
                && failure.isRetryable()) {
            if (refusals.size() >= MAX_REFUSALS) {
                refusals.clear(); // safe, because the client enforces the order
            }
            refusals.put(proposal.group(), new Refusal(proposal.epoch(), cause));
        }
        responses.accept(id, failure);
    }
}
