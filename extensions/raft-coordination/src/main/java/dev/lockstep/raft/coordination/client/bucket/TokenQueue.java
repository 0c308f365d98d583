package dev.lockstep.raft.coordination.client.bucket;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.state.data.BucketFormat;
import dev.lockstep.raft.coordination.state.data.BucketFormat.Outcome;
import dev.lockstep.raft.coordination.state.data.BucketTable;
import dev.lockstep.raft.coordination.state.data.RateLimit;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.spi.EventLoop;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves one client's waiters on a bucket in order of arrival. Confined to the loop.
 *
 * <p>A waiter asks for its tokens only when they should be there, which costs one command. That
 * fails if other clients keep taking the tokens first. The waiters then reserve them instead, which
 * orders them with those of other clients, again with one command each. If the group refuses
 * reservations, as when its quota is full, the waiters go on asking.
 */
final class TokenQueue {
    /** Reservations take space in the group, so an occasional lost race does not start them. */
    private static final int LOST_RACES_BEFORE_RESERVING = 3;

    private static final long REFUSAL_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Keeps the estimate for a caller that acquires in a loop. */
    private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long MAX_DELAY_NANOS = Long.MAX_VALUE / 4;

    /** One call. */
    static final class Waiter {
        final CompletableFuture<Boolean> result = new CompletableFuture<>();
        private final int tokens;
        private final long deadlineNanos;
        private long order;

        Waiter(int tokens, long nowNanos, long timeoutNanos) {
            this.tokens = tokens;
            deadlineNanos = nowNanos + Math.max(0, Math.min(timeoutNanos, MAX_DELAY_NANOS));
        }

        void clientClosed() {
            result.completeExceptionally(Connection.closedError());
        }
    }

    private final Connection connection;
    private final RateLimit limit;
    private final Consumer<TokenQueue> discard;
    private final BucketEstimate estimate;
    private final ReservedTokens reserved;
    private final NavigableSet<Waiter> unsent =
            new TreeSet<>(Comparator.comparingLong(waiter -> waiter.order));
    private final Map<Waiter, Request> inFlight = new LinkedHashMap<>();
    private EventLoop.@Nullable Cancellation timer;
    private long lastOrder;
    private long inFlightTokens;
    private int waiting;
    private int lostRaces;

    /** Until the first denial, waiters ask at once. */
    private boolean throttled;

    private boolean reserving;
    private long reserveAfterNanos;

    private record Request(CompletableFuture<Outcome> response, boolean reserves, long sentNanos) {
        /** Stops further attempts, except at a reservation: cancelling that needs its response. */
        void abandon() {
            if (!reserves) {
                response.cancel(false);
            }
        }
    }

    TokenQueue(Connection connection, RateLimit limit, Consumer<TokenQueue> discard) {
        this.connection = connection;
        this.limit = limit;
        this.discard = discard;
        reserveAfterNanos = now();
        estimate = new BucketEstimate(limit, now());
        reserved = new ReservedTokens(connection, limit, estimate, this::advance);
    }

    void add(Waiter waiter) {
        waiter.order = ++lastOrder;
        waiting++;
        EventLoop.Cancellation deadline =
                connection.loop().at(waiter.deadlineNanos, () -> expire(waiter));
        Connection.always(
                waiter.result, () -> connection.loop().execute(() -> remove(waiter, deadline)));
        enqueue(waiter);
        advance();
    }

    private void enqueue(Waiter waiter) {
        double leastNanos = estimate.leastNanosUntil(waiter.tokens, now());
        if (throttled && leastNanos > remainingNanos(waiter)) {
            waiter.result.complete(false);
        } else {
            unsent.add(waiter);
        }
    }

    private void expire(Waiter waiter) {
        if (unsent.contains(waiter)) {
            waiter.result.complete(false);
        }
    }

    private void remove(Waiter waiter, EventLoop.Cancellation deadline) {
        deadline.cancel();
        unsent.remove(waiter);
        if (--waiting == 0) {
            List.copyOf(inFlight.values()).forEach(Request::abandon);
        } else if (unsent.isEmpty() && inFlight.containsKey(waiter)) {
            inFlight.get(waiter).abandon(); // no other waiter can use its tokens
        }
        advance();
    }

    /** Sends the requests that can succeed now, and sets the timer for the next. */
    private void advance() {
        long delayNanos = reserving ? sendReservations() : sendTakes();
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
        if (delayNanos > 0) {
            timer = connection.after(delayNanos, this::advance);
        } else if (waiting == 0 && inFlight.isEmpty()) {
            if (throttled && !connection.isClosed()) {
                timer = connection.after(LINGER_NANOS, this::close);
            } else {
                close();
            }
        }
    }

    private void close() {
        reserved.close();
        discard.accept(this);
    }

    private long sendTakes() {
        while (!unsent.isEmpty()) {
            double waitNanos = estimate.nanosUntil(inFlightTokens + unsent.first().tokens, now());
            if (throttled && waitNanos > 0) {
                return inFlight.isEmpty() ? delayOf(waitNanos) : 0;
            }
            send(unsent.first());
        }
        return 0;
    }

    /** A waiter whose turn would come too late stays, because earlier ones may still cancel. */
    private long sendReservations() {
        for (Waiter waiter : List.copyOf(unsent)) {
            if (reserving
                    && unsent.contains(waiter)
                    && estimate.nanosUntil(inFlightTokens + waiter.tokens, now())
                            <= remainingNanos(waiter)) {
                send(waiter);
            }
        }
        return 0;
    }

    private void send(Waiter waiter) {
        unsent.remove(waiter);
        if (waiter.result.isDone()) {
            return;
        }
        long maxWaitMillis = TimeUnit.NANOSECONDS.toMillis(remainingNanos(waiter));
        CompletableFuture<Outcome> response =
                connection.submit(
                        reserving
                                ? BucketFormat.reserve(limit, waiter.tokens, maxWaitMillis)
                                : BucketTable.request(limit, waiter.tokens),
                        Outcome::decode);
        Request request = new Request(response, reserving, now());
        inFlight.put(waiter, request);
        inFlightTokens += waiter.tokens;
        Connection.when(
                response,
                outcome -> finish(waiter, () -> answered(waiter, request, outcome)),
                failure -> finish(waiter, () -> failed(waiter, request, failure)));
    }

    private void finish(Waiter waiter, Runnable handler) {
        connection
                .loop()
                .execute(
                        () -> {
                            inFlight.remove(waiter);
                            inFlightTokens -= waiter.tokens;
                            handler.run();
                            advance();
                        });
    }

    private void answered(Waiter waiter, Request request, Outcome outcome) {
        boolean granted = outcome.waitMillis() == 0;
        if (granted) {
            lostRaces = 0;
        } else {
            if (throttled && estimate.showsCompetition(outcome, waiter.tokens)) {
                lostRaces++;
            }
            throttled = true;
            reserving |=
                    now() - reserveAfterNanos >= 0
                            && (lostRaces >= LOST_RACES_BEFORE_RESERVING
                                    || estimate.showsReservations(outcome, waiter.tokens));
        }
        estimate.update(outcome, waiter.tokens, now() - (now() - request.sentNanos()) / 2);
        if (granted) {
            grant(waiter);
        } else if (outcome.reservation() != 0) {
            reserved.add(
                    outcome,
                    waiter.result,
                    () -> {
                        retry(waiter);
                        advance();
                    });
        } else {
            retry(waiter);
        }
    }

    private void retry(Waiter waiter) {
        if (remainingNanos(waiter) == 0) {
            waiter.result.complete(false);
        } else if (!waiter.result.isDone()) {
            enqueue(waiter);
        }
    }

    /** Passes the tokens on if their waiter has left. */
    private void grant(Waiter waiter) {
        if (!waiter.result.complete(true)) {
            int spare = waiter.tokens;
            while (!unsent.isEmpty() && unsent.first().tokens <= spare) {
                Waiter next = unsent.first();
                unsent.remove(next);
                spare -= next.result.complete(true) ? next.tokens : 0;
            }
        }
    }

    private void failed(Waiter waiter, Request request, Throwable failure) {
        if (request.reserves()
                && failure instanceof NotDone notDone
                && notDone.reason() == NotDone.Reason.REFUSED) {
            reserving = false;
            reserveAfterNanos = now() + REFUSAL_PAUSE_NANOS;
            retry(waiter);
        } else if (!request.response().isCancelled()) {
            waiter.result.completeExceptionally(failure);
            // Otherwise each would wait for the timeouts of all before it.
            List.copyOf(unsent).forEach(next -> next.result.completeExceptionally(failure));
        }
    }

    private long remainingNanos(Waiter waiter) {
        return Math.max(0, waiter.deadlineNanos - now());
    }

    private long now() {
        return connection.clock().nanoTime();
    }

    static long delayOf(double nanos) {
        return Math.min((long) Math.ceil(nanos), MAX_DELAY_NANOS);
    }
}
