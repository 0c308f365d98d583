package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.runtime.queue.CostEstimate;
import dev.lockstep.raft.runtime.queue.QueryLoops;
import dev.lockstep.raft.runtime.queue.ResultSize;
import dev.lockstep.raft.runtime.request.PendingRead;
import dev.lockstep.raft.runtime.request.UntrustedInput;
import dev.lockstep.raft.runtime.result.ResultAccount;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.PreparedQuery;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs a group's prepared queries on the query threads. Results return through the apply queue, so
 * callbacks run where those of other reads do. All state is confined to that queue.
 *
 * <p>A captured state may be large, so a read that exceeds the group's share of threads waits
 * without one and is prepared again. That is safe at every read level, because it then sees a newer
 * state. Reads are not retained here: the bytes of expired ones must not cause writes to be refused
 * while queries are stuck.
 */
final class ConcurrentQueries {
    private static final Logger LOG = Loggers.of(ConcurrentQueries.class);

    private static final int MAX_WAITING = 10_000;

    /** A wait that a cheap query can afford if it is mistaken for a prepared one. */
    private static final long SHORT_WAIT_NANOS = 250_000_000;

    private final GroupId group;
    private final QueryLoops.Share threads;
    private final Executor applyQueue;
    private final Clock clock;
    private final Consumer<PendingRead<?>> prepareAgain;
    private final Function<Throwable, NotDone> failureOf;
    private final CostEstimate cost = new CostEstimate();
    private final ArrayDeque<PendingRead<?>> waiting = new ArrayDeque<>();
    private final ResultSize resultSize;
    private int running;

    /** The question that was prepared last, while any query is running. */
    private @Nullable Payload lastQuestion;

    ConcurrentQueries(
            GroupId group,
            QueryLoops.Share threads,
            Executor applyQueue,
            Clock clock,
            ResultSize resultSize,
            Consumer<PendingRead<?>> prepareAgain,
            Function<Throwable, NotDone> failureOf) {
        this.failureOf = failureOf;
        this.group = group;
        this.threads = threads;
        this.applyQueue = applyQueue;
        this.clock = clock;
        this.resultSize = resultSize;
        this.prepareAgain = prepareAgain;
    }

    /**
     * Returns whether a read should wait without being prepared first. Only the state machine knows
     * whether a query is cheap, so that takes a repeated question or a short wait.
     */
    boolean shouldWait(Payload question) {
        if (running < threads.limit()) {
            return false;
        }
        long waitNanos = waitNanos(clock.nanoTime());
        return (waitNanos > 0 && waitNanos < SHORT_WAIT_NANOS)
                || Objects.equals(question, lastQuestion);
    }

    /** Takes ownership of a query that was prepared at the given index. */
    void submit(PendingRead<?> read, long index, PreparedQuery<Payload> query) {
        lastQuestion = read.query();
        if (running == threads.limit()) {
            close(query);
            enqueue(read);
            return;
        }
        try {
            threads.tasks().execute(() -> run(read, index, query));
        } catch (RuntimeException | Error e) {
            close(query);
            throw e;
        }
        running++;
    }

    /** Holds a read until a thread is free, or refuses it. */
    void enqueue(PendingRead<?> read) {
        while (!waiting.isEmpty() && waiting.getFirst().isDone()) {
            waiting.removeFirst();
        }
        long now = clock.nanoTime();
        long waitNanos = waitNanos(now);
        if (waiting.size() == MAX_WAITING
                || CostEstimate.withMargin(waitNanos) > read.deadlineNanos - now) {
            read.fail(refusal(read, now));
        } else {
            waiting.addLast(read);
        }
    }

    private long waitNanos(long nowNanos) {
        return (waiting.size() / threads.limit() + 1L) * cost.nanos(nowNanos);
    }

    private Overloaded refusal(PendingRead<?> read, long nowNanos) {
        long waitNanos = waitNanos(nowNanos);
        return QueryBacklog.overloaded(read, waitNanos == 0 ? Long.MAX_VALUE : waitNanos);
    }

    /** Runs on a query thread. */
    private void run(PendingRead<?> read, long index, PreparedQuery<Payload> query) {
        long startNanos = clock.nanoTime();
        Payload result = read.isDone() ? null : evaluate(read, query);
        long nanos = clock.nanoTime() - startNanos;
        long bytes =
                result == null || result.size() <= ResultAccount.SMALL_BYTES ? 0 : result.size();
        ResultAccount account = read.account();
        if (bytes > 0) {
            account.charge(bytes);
        }
        close(query);
        applyQueue.execute(
                () -> {
                    account.release(bytes);
                    if (--running == 0) {
                        lastQuestion = null;
                    }
                    if (result != null) {
                        resultSize.record(result.size());
                    }
                    startWaiting();
                    if (result != null) {
                        cost.record(nanos, clock.nanoTime());
                        read.complete(index, result);
                    }
                });
    }

    /** Returns the result, or null after failing the read. */
    private @Nullable Payload evaluate(PendingRead<?> read, PreparedQuery<Payload> query) {
        long expectedBytes = resultSize.bytes();
        if (!read.hasRoom(expectedBytes)) {
            read.fail(ResultAccount.refusal());
            return null;
        }
        // Many threads may be building results at once.
        ResultAccount account = read.account();
        account.charge(expectedBytes);
        boolean outer = UntrustedInput.mark(true);
        try {
            return Objects.requireNonNullElse(query.run(), Payload.EMPTY).compact();
        } catch (Throwable e) {
            read.fail(failureOf.apply(e));
            return null;
        } finally {
            UntrustedInput.mark(outer);
            account.release(expectedBytes);
        }
    }

    private void startWaiting() {
        while (running < threads.limit() && !waiting.isEmpty()) {
            PendingRead<?> read = waiting.removeFirst();
            if (read.isDone()) {
                continue;
            }
            long now = clock.nanoTime();
            long costNanos = cost.nanos(now);
            if (CostEstimate.withMargin(costNanos) > read.deadlineNanos - now) {
                read.fail(refusal(read, now));
            } else {
                prepareAgain.accept(read);
            }
        }
    }

    /** Releases a query's captured state. Thread-safe. */
    void close(PreparedQuery<Payload> query) {
        try {
            query.close();
        } catch (Throwable e) {
            Throwables.log(LOG, "{}: a prepared query failed to release its resources", group, e);
        }
    }
}
