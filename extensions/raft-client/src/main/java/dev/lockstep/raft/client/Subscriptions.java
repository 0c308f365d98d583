package dev.lockstep.raft.client;

import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.client.wire.Response;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.node.RaftGroup;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * One connection's requests that wait for events. They share no limit with its calls. Runs on the
 * event loop.
 *
 * <p>One event can wake all of them, so pages are encoded only as fast as the socket takes them. A
 * request that waits for its turn keeps no events, and reads them again from the group's buffer.
 */
final class Subscriptions {
    /**
     * The measured heap of a waiting request in the server and the host, without its prefix's
     * characters and with compressed references.
     */
    private static final int OVERHEAD_BYTES = 540;

    private final ServerRuntime server;
    private final ClientQuota quota;
    private final ConnectionMemory memory;
    private final BiFunction<Request.ToGroup, Response, Response> filter;
    private final BiConsumer<Long, Response> responses;
    private final Map<Long, Poll> polls = new HashMap<>();

    /** The requests that have a response and wait for the socket, oldest first. */
    private final Map<Poll, Turn> ready = new LinkedHashMap<>();

    private boolean resumeScheduled;

    /** A response without events, or else the size of a page and the index before it. */
    private record Turn(@Nullable Response response, long pageBytes, long afterIndex) {}

    private final class Poll extends SubscriptionMemory.Holding
            implements BiFunction<EventPage, @Nullable Throwable, Poll> {
        final Long id;
        final RaftGroup group;
        final String prefix;
        @Nullable CompletableFuture<EventPage> page;

        Poll(Long id, RaftGroup group, String prefix) {
            this.id = id;
            this.group = group;
            this.prefix = prefix;
        }

        @Override
        long bytes() {
            return OVERHEAD_BYTES + 2L * prefix.length();
        }

        @Override
        void fail(NotDone cause) {
            respond(this, new Response.Failure(cause));
        }

        /** Receives the page, on any thread. */
        @Override
        public Poll apply(EventPage value, @Nullable Throwable cause) {
            server.loop()
                    .execute(
                            () -> {
                                if (equals(polls.get(id))) { // it may have ended meanwhile
                                    offer(this, response(value, cause), false);
                                }
                            });
            return this;
        }
    }

    /**
     * Creates an empty set.
     *
     * @param filter returns a response, or the failure to send in its place
     */
    Subscriptions(
            ServerRuntime server,
            ClientQuota quota,
            ConnectionMemory memory,
            BiFunction<Request.ToGroup, Response, Response> filter,
            BiConsumer<Long, Response> responses) {
        this.server = server;
        this.quota = quota;
        this.memory = memory;
        this.filter = filter;
        this.responses = responses;
    }

    boolean contains(long id) {
        return !polls.isEmpty() && polls.containsKey(id);
    }

    boolean hasReady() {
        return !ready.isEmpty();
    }

    /** Starts a request, or throws {@link NotDone}. */
    void add(long id, Request.NextEvents request, RaftGroup group) {
        Poll poll = new Poll(id, group, request.prefix());
        quota.checkSubscription(request);
        server.subscriptionMemory().acquire(poll, quota.client(), this, request.group());
        quota.subscriptionsChanged(1);
        polls.put(poll.id, poll);
        read(poll, request.afterIndex(), false);
    }

    private void read(Poll poll, long afterIndex, boolean hasTurn) {
        CompletableFuture<EventPage> page;
        try {
            page =
                    ServedGroup.start(
                            poll.group, () -> poll.group.nextEvents(poll.prefix, afterIndex));
        } catch (RuntimeException e) {
            page = CompletableFuture.failedFuture(e);
        }
        if (page.isDone()) {
            offer(poll, page.handle(Subscriptions::response).join(), hasTurn);
        } else {
            poll.page = page;
            var unused = page.handle(poll);
        }
    }

    private static Response response(EventPage page, @Nullable Throwable cause) {
        return cause == null ? new Response.Events(page) : RequestDispatcher.failure(cause);
    }

    private void offer(Poll poll, Response response, boolean hasTurn) {
        poll.page = null;
        long bytes = response.dataBytes();
        if (hasTurn || (ready.isEmpty() && memory.hasRoomForPage(bytes))) {
            respond(poll, response);
        } else if (response instanceof Response.Events events && bytes > 0) {
            ready.put(poll, new Turn(null, bytes, events.page().batches().get(0).index() - 1));
        } else {
            ready.put(poll, new Turn(response, 0, 0));
        }
    }

    /** Continues with the waiting responses in a later task, if the first one fits. */
    void resume() {
        if (!resumeScheduled && firstFits()) {
            resumeScheduled = true;
            server.loop().execute(this::sendReady);
        }
    }

    private boolean firstFits() {
        return !ready.isEmpty()
                && memory.hasRoomForPage(ready.values().iterator().next().pageBytes);
    }

    /** Sends one window at most, so that other connections get their turn. */
    private void sendReady() {
        resumeScheduled = false;
        long bytes = 0;
        while (bytes < ConnectionMemory.PAGE_WINDOW_BYTES && firstFits()) {
            Poll poll = ready.keySet().iterator().next();
            Turn turn = Objects.requireNonNull(ready.remove(poll));
            bytes += poll.bytes() + turn.pageBytes;
            if (turn.response == null) {
                read(poll, turn.afterIndex, true);
            } else {
                respond(poll, turn.response);
            }
        }
        resume();
    }

    private void respond(Poll poll, Response response) {
        end(poll);
        Request.ToGroup request =
                new Request.NextEvents(poll.group.id().name(), poll.prefix, 0, false);
        responses.accept(poll.id, filter.apply(request, response));
    }

    private void end(Poll poll) {
        polls.remove(poll.id);
        ready.remove(poll);
        quota.subscriptionsChanged(-1);
        server.subscriptionMemory().release(poll);
        if (poll.page != null) {
            poll.page.cancel(false);
        }
    }

    void cancel(long id) {
        Poll poll = polls.get(id);
        if (poll != null) {
            poll.fail(new NotDone(NotDone.Reason.CLOSED, "the request was cancelled"));
        }
    }

    void close() {
        List.copyOf(polls.values()).forEach(this::end);
    }
}
