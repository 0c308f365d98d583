package dev.lockstep.raft.coordination.client.bucket;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.client.Retry;
import dev.lockstep.raft.coordination.state.data.BucketFormat;
import dev.lockstep.raft.coordination.state.data.BucketFormat.Outcome;
import dev.lockstep.raft.coordination.state.data.BucketFormat.Refund;
import dev.lockstep.raft.coordination.state.data.RateLimit;
import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.HistoryPinning;
import dev.lockstep.raft.spi.EventLoop;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Completes one client's reservations on a bucket when they are due. It follows the refunds of
 * earlier reservations, each of which shortens the wait; missing one only makes a waiter late.
 * Confined to the loop.
 */
final class ReservedTokens {
    private static final int CANCEL_ATTEMPTS = 5;

    /** How late a waiter may be, beyond the time in which the bucket fills. */
    private static final long MAX_LATENESS_NANOS = 250_000_000;

    private final Connection connection;
    private final RateLimit limit;
    private final BucketEstimate estimate;
    private final Runnable refunded;
    private final NavigableMap<Long, Reservation> pending = new TreeMap<>();
    private EventLoop.@Nullable Cancellation timer;
    private @Nullable CompletableFuture<EventPage> parked;
    private boolean following;
    private boolean closed;

    private static final class Reservation {
        private final CompletableFuture<Boolean> result;
        private final Runnable missed;
        private final long startNanos;
        private long debtUnits;

        Reservation(
                CompletableFuture<Boolean> result,
                Runnable missed,
                long startNanos,
                long debtUnits) {
            this.missed = missed;
            this.result = result;
            this.startNanos = startNanos;
            this.debtUnits = debtUnits;
        }
    }

    ReservedTokens(
            Connection connection, RateLimit limit, BucketEstimate estimate, Runnable refunded) {
        this.connection = connection;
        this.limit = limit;
        this.estimate = estimate;
        this.refunded = refunded;
    }

    /**
     * Completes a future when its reservation is due, or cancels that if it ends otherwise.
     *
     * @param missed runs instead if the reservation is long overdue, as after a pause of this
     *     process. Using all such tokens at once would exceed the rate
     */
    void add(Outcome outcome, CompletableFuture<Boolean> result, Runnable missed) {
        long id = outcome.reservation();
        // The wait starts at the response, which is after the log time, so it never ends early.
        pending.put(
                id,
                new Reservation(
                        result, missed, connection.clock().nanoTime(), outcome.debtUnits()));
        connection.on(result, granted -> {}, failure -> cancel(id));
        if (!following) {
            following = true;
            follow(HistoryPinning.pin(connection.group()), id);
        }
        completeDue();
    }

    private void cancel(long id) {
        if (pending.remove(id) != null) {
            sendCancel(id, CANCEL_ATTEMPTS);
            completeDue();
        }
    }

    /** Sends outside the session, so that it works while the client closes. */
    private void sendCancel(long id, int attempts) {
        connection.on(
                connection.propose(BucketFormat.cancel(limit, id)),
                done -> {},
                failure -> {
                    if (attempts > 1 && Retry.isTransient(failure) && !connection.isClosed()) {
                        connection.after(Retry.MAX_DELAY_NANOS, () -> sendCancel(id, attempts - 1));
                    }
                });
    }

    private void completeDue() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
        while (!pending.isEmpty()) {
            Reservation first = pending.firstEntry().getValue();
            double waitNanos =
                    estimate.nanosToRefillUnits(first.debtUnits)
                            - (connection.clock().nanoTime() - first.startNanos);
            if (waitNanos > 0) {
                timer = connection.after(TokenQueue.delayOf(waitNanos), this::completeDue);
                return;
            }
            pending.pollFirstEntry();
            double fillNanos = estimate.nanosToRefillUnits(limit.capacity() * limit.periodMillis());
            if (-waitNanos > fillNanos + MAX_LATENESS_NANOS) {
                first.missed.run();
            } else {
                first.result.complete(true);
            }
        }
    }

    private void follow(GroupClient view, long afterIndex) {
        if (closed) {
            return;
        }
        parked = view.nextEvents(BucketFormat.topic(limit), afterIndex);
        connection.on(
                parked,
                page -> {
                    page.batches().forEach(this::refund);
                    follow(view, page.throughIndex());
                },
                failure -> {
                    if (Retry.isTransient(failure)) {
                        connection.after(Retry.MAX_DELAY_NANOS, () -> follow(view, afterIndex));
                    } else {
                        following = false; // the next reservation starts again
                    }
                });
    }

    private void refund(EventBatch batch) {
        Refund refund = Refund.decode(batch.events().get(0).data());
        pending.subMap(refund.reservation(), false, batch.index(), false)
                .values()
                .forEach(later -> later.debtUnits -= refund.units());
        estimate.refund(refund.units());
        completeDue();
        refunded.run();
    }

    void close() {
        closed = true;
        if (parked != null) {
            parked.cancel(false);
        }
    }
}
