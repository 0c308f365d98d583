package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.concurrent.Abandonable;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionExpired;
import dev.lockstep.raft.node.RaftSession;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends writes in order in a session, which it opens on first use and after an expiry. Confined to
 * the loop.
 *
 * <p>The session keeps the order of the writes in flight. After a refusal nothing is sent until all
 * of those have ended. The refused writes are then sent again in order, except any that a later
 * success of the same thread has overtaken.
 *
 * <p>A write ends with the group's timeout. Only an asynchronous one may wait longer, for as long
 * as the queue keeps moving.
 *
 * <p>Further writes are refused once 100 are waiting and the oldest has waited for the group's call
 * timeout.
 */
final class SessionChannel {
    /** Well below a leader's default limits, so that a burst waits here and is not refused. */
    private static final long WINDOW_BYTES = 8 << 20;

    /** A shorter queue accepts writes however slowly it moves, as during an outage. */
    private static final int LONG_QUEUE_WRITES = 100;

    private static final long EXPIRY_INTERVAL_NANOS = 250_000_000;

    /** One call. It is not sent once {@code caller} is done. */
    static final class Write<T> {
        /** The order of the last successful write of the calling thread. */
        private final AtomicLong lastSucceeded;

        private final Payload command;
        private final Function<Payload, T> decode;
        private final CompletableFuture<T> result;
        private final CompletableFuture<T> caller;
        private long order;
        private long startNanos;
        private @Nullable Throwable rejection;

        /** Creates a write. The caller's future is the result, or a copy of it. */
        Write(
                AtomicLong lastSucceeded,
                Payload command,
                Function<Payload, T> decode,
                CompletableFuture<T> result,
                CompletableFuture<T> caller) {
            this.lastSucceeded = lastSucceeded;
            this.command = command;
            this.decode = decode;
            this.result = result;
            this.caller = caller;
        }

        private void complete(Payload response) {
            try {
                result.complete(decode.apply(Wire.body(response)));
            } catch (RuntimeException e) {
                result.completeExceptionally(e);
            }
        }
    }

    private record Follower(long afterOrder, Runnable task) {}

    private final Connection connection;
    private final Queue<Write<?>> waiting =
            new PriorityQueue<>(Comparator.comparingLong(write -> write.order));
    private final Set<Write<?>> inFlight = new LinkedHashSet<>();

    /** The unfinished writes whose callers did not wait, oldest first. */
    private final Set<Write<?>> asynchronous = new LinkedHashSet<>();

    private final Queue<Follower> followers = new ArrayDeque<>();
    private @Nullable RaftSession session;
    private long lastOrder;
    private long inFlightBytes;
    private long lastSuccessNanos;
    private boolean expiryScheduled;
    private @Nullable Throwable lastFailure;

    /** Nothing is sent while more writes than this are in flight. */
    private int resumeAtInFlight = Integer.MAX_VALUE;

    /** Whether a backoff must follow once no write is in flight. */
    private boolean rejected;

    /** Whether a backoff or the opening of a session is under way. */
    private boolean paused;

    private long backoffNanos = Retry.MIN_DELAY_NANOS;

    SessionChannel(Connection connection) {
        this.connection = connection;
        lastSuccessNanos = connection.clock().nanoTime();
    }

    void submit(Write<?> write, boolean isAsynchronous) {
        if (connection.isClosed()) {
            write.result.completeExceptionally(Connection.closedError());
            return;
        }
        write.startNanos = connection.clock().nanoTime();
        if (waiting.size() >= LONG_QUEUE_WRITES
                && write.startNanos - waiting.element().startNanos > connection.timeoutNanos()) {
            write.result.completeExceptionally(backlog());
            return;
        }
        write.order = ++lastOrder;
        waiting.add(write);
        if (isAsynchronous) {
            asynchronous.add(write);
        }
        scheduleExpiry();
        sendWaiting();
    }

    private void scheduleExpiry() {
        if (!expiryScheduled && !(waiting.isEmpty() && inFlight.isEmpty())) {
            expiryScheduled = true;
            connection.after(EXPIRY_INTERVAL_NANOS, this::expire);
        }
    }

    /** Ends the writes whose time has gone into queueing, opening a session or earlier attempts. */
    private void expire() {
        expiryScheduled = false;
        long oldestNanos =
                connection.clock().nanoTime() - connection.timeoutNanos() - Connection.GRACE_NANOS;
        boolean stalled = lastSuccessNanos - oldestNanos <= 0;
        Predicate<Write<?>> overdue =
                write ->
                        write.startNanos - oldestNanos <= 0
                                && (stalled || !asynchronous.contains(write));
        // These stay in flight until their attempts end, so that a release does not overtake them.
        for (Write<?> write : inFlight.stream().filter(overdue).toList()) {
            write.result.completeExceptionally(connection.timedOut());
        }
        if (!waiting.isEmpty() && waiting.element().startNanos - oldestNanos <= 0) {
            List<Write<?>> unsent = waiting.stream().filter(overdue).toList();
            waiting.removeIf(overdue);
            unsent.forEach(write -> fail(write, notSentInTime(stalled)));
        }
        scheduleExpiry();
    }

    private NotDone notSentInTime(boolean stalled) {
        String message =
                "the write timed out after "
                        + Duration.ofNanos(connection.timeoutNanos()).toMillis()
                        + " ms and had no effect: ";
        if (!stalled) {
            return new Overloaded(
                    message + "earlier writes of this client were still queued",
                    Duration.ofSeconds(1));
        }
        if (lastFailure instanceof Overloaded last) {
            return new Overloaded(message + last.getMessage(), last.retryAfter());
        }
        return new NotDone(
                lastFailure instanceof NotDone last ? last.reason() : NotDone.Reason.NO_LEADER,
                message
                        + (lastFailure == null
                                ? "the group did not respond"
                                : lastFailure.getMessage()));
    }

    /** Bounds the queue of an application that keeps writing faster than the group commits. */
    private Overloaded backlog() {
        return new Overloaded(
                waiting.size()
                        + " writes of this client are waiting to be sent, the oldest for more than "
                        + Duration.ofNanos(connection.timeoutNanos()).toMillis()
                        + " ms; nothing was done. Wait for earlier writes before you make more",
                Duration.ofSeconds(1));
    }

    /** Runs a task once the asynchronous writes submitted so far have ended. */
    void afterWrites(Runnable task) {
        followers.add(new Follower(lastOrder, task));
        runFollowers();
    }

    private void runFollowers() {
        while (!followers.isEmpty()
                && (asynchronous.isEmpty()
                        || asynchronous.iterator().next().order
                                > followers.element().afterOrder())) {
            followers.remove().task().run();
        }
    }

    private void sendWaiting() {
        if (rejected && inFlight.isEmpty()) {
            rejected = false;
            paused = true;
            connection.after(backoffNanos, this::resume);
            backoffNanos = Math.min(2 * backoffNanos, Retry.MAX_DELAY_NANOS);
        }
        if (inFlight.size() <= resumeAtInFlight) {
            resumeAtInFlight = Integer.MAX_VALUE;
        }
        while (!waiting.isEmpty()
                && !paused
                && !rejected
                && inFlight.size() <= resumeAtInFlight
                && inFlightBytes < WINDOW_BYTES) {
            Write<?> next = waiting.element();
            if (next.caller.isDone()) {
                fail(
                        waiting.remove(),
                        new NotDone(NotDone.Reason.CLOSED, "the caller abandoned the write"));
            } else if (next.rejection != null && next.order < next.lastSucceeded.get()) {
                fail(waiting.remove(), next.rejection);
            } else if (session == null) {
                open();
            } else {
                send(waiting.remove(), session);
            }
        }
    }

    private void resume() {
        paused = false;
        sendWaiting();
    }

    private void open() {
        paused = true;
        connection.on(
                connection.openSession(),
                opened -> {
                    session = opened;
                    if (connection.isClosed()) {
                        closeSession();
                    }
                    resume();
                },
                failure -> {
                    failWaiting(failure, !Retry.isTransient(failure));
                    rejected = !waiting.isEmpty();
                    resume();
                });
    }

    private void send(Write<?> write, RaftSession open) {
        CompletableFuture<Payload> response;
        try {
            response = open.propose(write.command);
        } catch (RuntimeException e) {
            response = CompletableFuture.failedFuture(e);
        }
        Throwable refusal =
                response.isCompletedExceptionally()
                        ? Connection.unwrap(response.handle((value, cause) -> cause).join())
                        : null;
        if (isFull(refusal) && !inFlight.isEmpty()) {
            waiting.add(write);
            resumeAtInFlight = inFlight.size() / 2;
            return;
        }
        inFlight.add(write);
        inFlightBytes += write.command.size();
        if (refusal != null) {
            resumeAtInFlight = 0; // the next write must not overtake it before it is handled
        }
        Abandonable.link(response, write.caller);
        connection.on(
                response, body -> succeeded(write, body), failure -> failed(write, open, failure));
    }

    private static boolean isFull(@Nullable Throwable failure) {
        return failure instanceof Overloaded || hasReason(failure, NotDone.Reason.SESSION_FULL);
    }

    private static boolean hasReason(@Nullable Throwable failure, NotDone.Reason reason) {
        return failure instanceof NotDone notDone && notDone.reason() == reason;
    }

    private boolean attemptEnded(Write<?> write) {
        inFlightBytes -= write.command.size();
        return inFlight.remove(write);
    }

    private void succeeded(Write<?> write, Payload response) {
        if (attemptEnded(write)) {
            write.lastSucceeded.accumulateAndGet(write.order, Math::max);
            backoffNanos = Retry.MIN_DELAY_NANOS;
            lastSuccessNanos = connection.clock().nanoTime();
            lastFailure = null;
            write.complete(response);
            ended(write);
            sendWaiting();
        }
    }

    @SuppressWarnings("ReferenceEquality") // a later session must stay open
    private void failed(Write<?> write, RaftSession used, Throwable failure) {
        if (!attemptEnded(write)) {
            return;
        }
        if (used == session
                && (failure instanceof SessionExpired
                        || hasReason(failure, NotDone.Reason.SESSION_EXPIRED))) {
            closeSession();
            resumeAtInFlight = 0;
        }
        if (failure instanceof NotDone && Retry.isTransient(failure) && !write.result.isDone()) {
            write.rejection = failure;
            waiting.add(write);
            rejected = true;
        } else {
            fail(write, failure);
        }
        if (Retry.isTransient(failure)) {
            failWaiting(failure, false);
        }
        sendWaiting();
    }

    /** Fails all waiting writes, or those that have waited too long for a group that is failing. */
    private void failWaiting(Throwable failure, boolean all) {
        lastFailure = all ? null : failure;
        long oldestNanos = connection.clock().nanoTime() - connection.timeoutNanos();
        while (!waiting.isEmpty() && (all || waiting.element().startNanos - oldestNanos <= 0)) {
            fail(
                    waiting.remove(),
                    failure instanceof OutcomeUnknown
                            ? new NotDone(
                                    NotDone.Reason.NO_LEADER,
                                    "the write was not sent, because the group is unavailable: "
                                            + failure.getMessage())
                            : failure);
        }
    }

    private void fail(Write<?> write, Throwable failure) {
        write.result.completeExceptionally(failure);
        ended(write);
    }

    private void ended(Write<?> write) {
        if (asynchronous.remove(write)) {
            runFollowers();
        }
    }

    /** Fails the pending writes and ends the session. */
    void close() {
        failWaiting(Connection.closedError(), true);
        List<Write<?>> sent = List.copyOf(inFlight);
        inFlight.clear();
        sent.forEach(write -> fail(write, Connection.closedDuringCall()));
        closeSession();
    }

    private void closeSession() {
        if (session != null) {
            session.close();
            session = null;
        }
    }
}
