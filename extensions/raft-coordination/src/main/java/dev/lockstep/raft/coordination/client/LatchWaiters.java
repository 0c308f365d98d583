package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.coordination.state.data.LatchTable;
import dev.lockstep.raft.coordination.state.data.LatchTable.State;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.EventLoop;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Waits for latches. A waiter first learns the current round through the session, so that no later
 * write of this client can overtake it. The waiters of a round then share one feed, until it shows
 * any other round. The state is confined to the loop.
 */
public final class LatchWaiters {
    /** A shorter timeout could report an open latch as closed, before the group has answered. */
    private static final long FIRST_RESPONSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long MAX_TIMEOUT_NANOS = Long.MAX_VALUE / 4;

    private final Connection connection;
    private final OutageLog outage;
    private final Map<Key, Round> rounds = new HashMap<>();

    private record Key(String name, long round) {}

    public LatchWaiters(Connection connection, OutageLog outage) {
        this.outage = outage;
        this.connection = connection;
    }

    /** Returns a future of whether the latch opened in time. Completing it ends the wait. */
    public CompletableFuture<Boolean> await(String name, @Nullable Duration timeout) {
        Waiter waiter = new Waiter(name, timeout);
        waiter.start();
        return waiter.result;
    }

    private final class Waiter {
        private final String name;
        private final long startNanos = connection.clock().nanoTime();
        private final long timeoutNanos;
        private final CompletableFuture<Boolean> result = new CompletableFuture<>();
        private boolean readOnly;
        private boolean answered;

        Waiter(String name, @Nullable Duration timeout) {
            this.name = name;
            timeoutNanos =
                    timeout == null
                            ? MAX_TIMEOUT_NANOS
                            : Math.max(0, TimeUnit.NANOSECONDS.convert(timeout));
        }

        void start() {
            Connection.always(
                    result,
                    connection.onClose(
                            () -> result.completeExceptionally(Connection.closedError())));
            observe();
            connection.dispatch(() -> expireAfter(Math.max(timeoutNanos, FIRST_RESPONSE_NANOS)));
        }

        private void observe() {
            if (!result.isDone()) {
                CompletableFuture<State> state =
                        readOnly
                                ? connection
                                        .read(LatchTable.get(name))
                                        .thenApply(read -> State.decode(read.answer()))
                                : connection.submit(LatchTable.observe(name), State::decode);
                Connection.always(result, () -> state.cancel(false));
                connection.on(state, this::observed, this::failed);
            }
        }

        private void failed(Throwable failure) {
            if (Retry.isTransient(failure)) {
                connection.after(Retry.MAX_DELAY_NANOS, this::observe);
            } else if (!readOnly
                    && failure instanceof NotDone notDone
                    && notDone.reason() == NotDone.Reason.REFUSED) {
                readOnly = true; // a client that may not write can still wait
                observe();
            } else {
                result.completeExceptionally(failure);
            }
        }

        private void observed(State state) {
            answered = true;
            if (state.count() == 0) {
                result.complete(true);
            } else if (!result.isDone()) {
                Round round = rounds.computeIfAbsent(new Key(name, state.round()), Round::new);
                round.waiters.add(this);
                whenDone(() -> round.leave(this));
                expireAfter(timeoutNanos);
            }
        }

        private void expireAfter(long nanos) {
            if (nanos < MAX_TIMEOUT_NANOS) {
                EventLoop.Cancellation timer =
                        connection.loop().at(startNanos + nanos, this::expire);
                whenDone(timer::cancel);
            }
        }

        private void expire() {
            if (!answered && !result.isDone()) {
                outage.gaveUp("latch " + name, startNanos);
            }
            result.complete(false);
        }

        private void whenDone(Runnable task) {
            Connection.always(result, () -> connection.loop().execute(task));
        }
    }

    private final class Round {
        private final Key key;
        private final EventFeed feed;
        private final Set<Waiter> waiters = new LinkedHashSet<>();

        Round(Key key) {
            this.key = key;
            feed =
                    new EventFeed(
                            connection,
                            LatchTable.get(key.name()),
                            LatchTable.topic(key.name()),
                            this::update);
            feed.onRefusal(failure -> end(result -> result.completeExceptionally(failure)));
            feed.start();
        }

        private void update(Payload state) {
            if (State.decode(state).round() != key.round()) {
                end(result -> result.complete(true));
            }
        }

        void leave(Waiter waiter) {
            if (waiters.remove(waiter) && waiters.isEmpty()) {
                end(none -> {});
            }
        }

        private void end(Consumer<CompletableFuture<Boolean>> completion) {
            rounds.remove(key, this);
            feed.close();
            List.copyOf(waiters).forEach(waiter -> completion.accept(waiter.result));
        }
    }
}
