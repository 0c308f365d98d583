package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.runtime.queue.ApplyLoad;
import dev.lockstep.raft.runtime.queue.CostEstimate;
import dev.lockstep.raft.runtime.request.PendingRead;
import dev.lockstep.raft.spi.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Keeps slow queries from delaying committed entries. Once queries have run for a time slice, the
 * rest are deferred and alternate with the apply queue's other tasks, and those that would miss
 * their deadline are refused. Deferring is safe at every read level, because the query sees a newer
 * state.
 *
 * <p>A query must fit its deadline with a quarter of its expected wait to spare.
 *
 * <p>Confined to the apply queue.
 *
 * <p>{@code SlowStateMachineTest} tests this mechanism.
 */
final class QueryBacklog {
    private static final long SLICE_NANOS = 100_000_000;

    /** A deferred query starts only if this multiple of its cost remains, because costs vary. */
    private static final int START_MARGIN = 2;

    /** Bounds the wait charged to a query, so that slow commands do not make it look slow. */
    private static final int MAX_WAIT_FACTOR = 3;

    private final Executor applyQueue;
    private final Clock clock;
    private final ApplyLoad load;
    private final Consumer<PendingRead<?>> query;
    private final CostEstimate cost = new CostEstimate();
    private final ArrayDeque<PendingRead<?>> deferred = new ArrayDeque<>(1);
    private boolean scheduled;
    private long usedNanos;
    private long lastEndNanos;

    /** Time that other tasks had the thread, and that is not yet charged to queries. */
    private long waitedNanos;

    QueryBacklog(Executor applyQueue, Clock clock, ApplyLoad load, Consumer<PendingRead<?>> query) {
        this.applyQueue = applyQueue;
        this.clock = clock;
        this.load = load;
        this.query = query;
    }

    /** Runs a retained read now or later, and then releases it. */
    void submit(PendingRead<?> read) {
        if (deferred.isEmpty() && read.startNanos - lastEndNanos > 0) {
            usedNanos = 0; // it did not wait for another query
        }
        if (read.query() == null || (deferred.isEmpty() && usedNanos < SLICE_NANOS)) {
            run(read);
        } else {
            deferred.addLast(read);
            schedule();
        }
    }

    private void schedule() {
        if (!scheduled && !deferred.isEmpty()) {
            applyQueue.execute(this::runSlice);
            scheduled = true;
        }
    }

    private void runSlice() {
        scheduled = false;
        usedNanos = 0;
        waitedNanos = clock.nanoTime() - lastEndNanos;
        try {
            refuseExcess(clock.nanoTime());
            while (!deferred.isEmpty() && usedNanos < SLICE_NANOS) {
                PendingRead<?> first = deferred.removeFirst();
                long now = clock.nanoTime();
                if (START_MARGIN * cost.nanos(now) > first.deadlineNanos - now) {
                    first.fail(refusal(first, now));
                }
                run(first);
            }
            load.queried(usedNanos);
        } finally {
            waitedNanos = 0;
            schedule();
        }
    }

    private void refuseExcess(long nowNanos) {
        long costNanos = cost.nanos(nowNanos);
        Overloaded cause = null;
        while (!deferred.isEmpty()) {
            PendingRead<?> last = deferred.getLast();
            long waitNanos = deferred.size() * costNanos;
            if (CostEstimate.withMargin(waitNanos) <= Math.max(0, last.deadlineNanos - nowNanos)) {
                return;
            }
            cause = cause == null ? refusal(last, nowNanos) : cause;
            last.fail(cause);
            deferred.removeLast().release();
        }
    }

    private Overloaded refusal(PendingRead<?> read, long nowNanos) {
        return overloaded(read, (deferred.size() + 1L) * cost.nanos(nowNanos));
    }

    static Overloaded overloaded(PendingRead<?> read, long waitNanos) {
        Duration retryAfter =
                Duration.ofNanos(Math.min(waitNanos, read.deadlineNanos - read.startNanos) / 2);
        return new Overloaded(
                "this replica's state machine has too many queries to answer this one before its"
                        + " deadline; read from another replica, or try again after "
                        + retryAfter,
                retryAfter);
    }

    private void run(PendingRead<?> read) {
        try {
            if (read.isDone()) {
                return;
            }
            long startNanos = clock.nanoTime();
            query.accept(read);
            lastEndNanos = clock.nanoTime();
            long nanos = lastEndNanos - startNanos;
            long waited = Math.min(waitedNanos, MAX_WAIT_FACTOR * nanos);
            waitedNanos -= waited;
            usedNanos += nanos;
            cost.record(nanos + waited, lastEndNanos);
            load.progressed(lastEndNanos);
        } finally {
            read.release();
        }
    }
}
