package dev.lockstep.raft.node;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.NotDone.Reason;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.SessionExpired;
import dev.lockstep.raft.runtime.request.CallResources;
import dev.lockstep.raft.runtime.request.DerivedCall;
import dev.lockstep.raft.runtime.request.GuardedFuture;
import dev.lockstep.raft.runtime.request.WriteOrder;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Sends the commands of a {@link RenewingSession} in one session after another. Thread-safe.
 *
 * <p>The caller sends a command itself if no other is waiting. Otherwise the command waits for the
 * session to open, or for its window. It then uses the group's own limit, timer and callback
 * threads. An opening or an attempt is in flight for as long as a command waits, so a group that
 * closes ends them all.
 *
 * <p>A session is replaced only once the group has ended it, so none of its commands can take
 * effect later. The next one gets no command until all earlier attempts have ended, because any of
 * them may still have to move, and must then go first.
 */
final class SessionRenewal {
    private static final Comparator<RenewedCommand<?, ?>> BY_ORDER =
            Comparator.comparingLong(command -> command.order);

    private static final AtomicLong LAST_ID = new AtomicLong();

    final Object scope;
    private final long id = LAST_ID.incrementAndGet();
    private final GroupClient group;
    private final CallResources resources;
    private final SerialSteps steps;
    private final AtomicLong lastOrder = new AtomicLong();

    /** The latest command that has taken effect, or may have. */
    private final AtomicLong lastRunOrder = new AtomicLong();

    private final Attempts inFlight = new Attempts();

    /** The commands that are in {@link #waiting}, or on their way there. */
    private final AtomicInteger waitingCount = new AtomicInteger();

    /** The session, if callers may send in it. They join {@link #inFlight} before they read it. */
    private volatile @Nullable RaftSession usable;

    private volatile @Nullable CompletableFuture<RaftSession> lastOpening;
    private volatile boolean closed;

    // The rest is confined to the steps.
    private final TreeSet<RenewedCommand<?, ?>> waiting = new TreeSet<>(BY_ORDER);
    private final SendPacer pacer = new SendPacer();

    /** The commands that have waited, so that their attempts may outlast their deadlines. */
    private final TreeSet<RenewedCommand<?, ?>> timed =
            new TreeSet<>(
                    Comparator.<RenewedCommand<?, ?>>comparingLong(command -> command.deadlineNanos)
                            .thenComparing(BY_ORDER));

    private @Nullable Runnable cancelTimer;
    private long timerNanos;

    /** Null before the first opening has succeeded, and after an expiry. */
    private @Nullable RaftSession session;

    /** The session that has expired, for as long as attempts are in flight in it. */
    private @Nullable RaftSession expired;

    private boolean isOpening;

    /** The history of the latest session, if it is known. */
    private @Nullable UUID history;

    /** Whether that history is new, and no command has reported it yet. */
    private boolean isHistoryNew;

    SessionRenewal(GroupClient group) {
        this.group = group;
        resources = OwnResources.of(group);
        scope = resources.orderScope();
        steps = new SerialSteps(this::advance, resources);
    }

    <A, R> CompletableFuture<R> propose(Payload payload, RenewedCommand.Form<A, R> form) {
        if (closed) {
            return ManagedFuture.failed(
                    new NotDone(Reason.CLOSED, "this session is closed; nothing was done"));
        }
        return WriteOrder.before(scope) instanceof RenewedCommand<?, ?> earlier
                        && !earlier.isIn(this)
                ? earlier.append(payload, same -> start(same, form))
                : start(payload, form);
    }

    <A, R> CompletableFuture<R> start(Payload payload, RenewedCommand.Form<A, R> form) {
        long nowNanos = resources.nanoTime();
        long order = lastOrder.incrementAndGet();
        if (lastOpening == null) {
            steps.submit(this::open);
        }
        var command =
                new RenewedCommand<>(
                        this, order, payload, nowNanos + timeoutNanos(), form, lastOpening);
        inFlight.begin();
        RaftSession open = usable;
        if (open == null || waitingCount.get() > 0 || !send(command, open, nowNanos, true)) {
            inFlight.end();
            NotDone refusal = resources.admit(payload.size());
            if (refusal != null) {
                command.result.completeExceptionally(refusal);
                steps.submit(() -> {}); // a step may have seen it in flight
            } else {
                command.payload = payload.compact();
                command.context = group.callTracer().captureContext();
                waitingCount.incrementAndGet();
                command.place =
                        open == null && form.isInSession() ? null : WriteOrder.add(id, command);
                steps.submit(() -> enqueue(command));
            }
        }
        return command.result;
    }

    private long timeoutNanos() {
        return group.callTimeout().toNanos();
    }

    void close() {
        closed = true;
        steps.submit(() -> {});
    }

    /** Sends the waiting commands, opens a session for them, or closes one that is not needed. */
    private void advance() {
        if (expired != null && inFlight.count() == 0) {
            expired.close();
            expired = null;
        }
        if (!waiting.isEmpty()) {
            open();
        }
        if (isHistoryNew && expired == null && !waiting.isEmpty()) {
            isHistoryNew = false;
            NotDone refusal = historyChanged();
            List.copyOf(waiting).forEach(command -> refuse(command, refusal));
        }
        RaftSession open = expired == null && !isHistoryNew ? session : null;
        while (open != null && !waiting.isEmpty() && pacer.maySend(inFlight.count())) {
            sendFirst(open);
        }
        usable = closed ? null : open;
        if (waiting.isEmpty()) {
            pacer.reset(resources.nanoTime());
            if (closed && session != null && inFlight.count() == 0) {
                session.close();
                session = null;
            }
        }
        setTimer();
    }

    // ---- opening ----

    private void open() {
        if (session != null || isOpening) {
            return;
        }
        long lastServed = lastOrder.get();
        CompletableFuture<RaftSession> opening;
        try {
            opening = group.openSession();
        } catch (RuntimeException e) { // from an application's wrapper
            opening = ManagedFuture.failed(e);
        }
        lastOpening = opening;
        isOpening = true;
        var unused =
                opening.whenComplete(
                        (next, cause) -> steps.submit(() -> opened(next, cause, lastServed)));
    }

    /**
     * Handles the outcome of an opening.
     *
     * @param lastServed the latest command that was waiting when it began. Later ones have time
     *     left for another
     */
    private void opened(@Nullable RaftSession next, @Nullable Throwable cause, long lastServed) {
        isOpening = false;
        session = next;
        pacer.reset(resources.nanoTime());
        timed.addAll(waiting);
        if (cause != null) {
            NotDone refusal = notOpened(cause);
            for (RenewedCommand<?, ?> command : List.copyOf(waiting)) {
                command.refusal = refusal;
                if (command.order <= lastServed) {
                    refuse(command, refusal);
                }
            }
            return;
        }
        UUID now = group.history().orElse(null);
        isHistoryNew |= history != null && now != null && !history.equals(now);
        history = now == null ? history : now;
    }

    /** An unsent command is not done, even if the opening has an unknown outcome. */
    private static NotDone notOpened(Throwable cause) {
        if (RaftException.in(cause) instanceof NotDone notDone) {
            return notDone;
        }
        NotDone refusal =
                new NotDone(
                        Reason.NO_LEADER,
                        "the command was not sent, because no session could be opened: "
                                + cause.getMessage());
        refusal.initCause(cause);
        return refusal;
    }

    private NotDone historyChanged() {
        return new NotDone(
                Reason.SESSION_EXPIRED,
                "group "
                        + group.id()
                        + " was created again, restored or recovered (its history is now "
                        + history
                        + "), which has ended the session; nothing was done. Read the current"
                        + " state. Further commands go to the new history");
    }

    // ---- attempts ----

    private void sendFirst(RaftSession open) {
        RenewedCommand<?, ?> command = waiting.first();
        long nowNanos = resources.nanoTime();
        if (command.result.isDone()
                || isOvertaken(command)
                || command.deadlineNanos - nowNanos <= pacer.neededNanos(inFlight.count())) {
            refuse(command, pacer.hasResults() ? overloaded() : notSent(command));
            return;
        }
        int bytes = command.payload.size();
        boolean mayWait = inFlight.count() > 0;
        boolean[] sent = {false};
        resources.release(bytes); // the attempt is counted instead
        inFlight.begin();
        Objects.requireNonNull(command.context)
                .execute(
                        () ->
                                sent[0] =
                                        WriteOrder.send(
                                                () -> send(command, open, nowNanos, mayWait)));
        if (sent[0]) {
            dequeue(command);
        } else {
            inFlight.end();
            resources.readmit(bytes);
            pacer.windowIsFull(inFlight.count());
        }
    }

    /** Starts an attempt, or returns false if the command may wait and the window is full. */
    private <A> boolean send(
            RenewedCommand<A, ?> command, RaftSession open, long nowNanos, boolean mayWait) {
        command.sentNanos = nowNanos;
        command.depth = inFlight.count();
        CompletableFuture<A> sent = command.sendIn(open);
        if (mayWait
                && command.form.isInSession()
                && sent.isCompletedExceptionally()
                && is(sent.handle((response, cause) -> cause).join(), Reason.SESSION_FULL)) {
            command.waitAgain();
            return false;
        }
        inFlight.sent(sent);
        DerivedCall.whenComplete(
                sent, command.result, (response, cause) -> ended(command, open, response, cause));
        return true;
    }

    private static boolean is(@Nullable Throwable cause, Reason reason) {
        return cause != null
                && RaftException.in(cause) instanceof NotDone notDone
                && notDone.reason() == reason;
    }

    private <A> void ended(
            RenewedCommand<A, ?> command,
            RaftSession sentIn,
            @Nullable A response,
            @Nullable Throwable cause) {
        RaftException known = cause == null ? null : RaftException.in(cause);
        if (is(cause, Reason.SESSION_EXPIRED) && command.form.isInSession()) {
            steps.submit(() -> move(command, sentIn));
            return;
        }
        if (!(known instanceof NotDone)) {
            lastRunOrder.accumulateAndGet(command.order, Math::max);
        }
        command.payload = Payload.EMPTY;
        command.hasEnded = true;
        if (known instanceof SessionExpired && command.form.isInSession()) {
            steps.submit(() -> retire(sentIn));
        }
        inFlight.end();
        if (command.context != null || waitingCount.get() > 0 || usable == null) {
            steps.submit(() -> learn(command, known == null ? cause : known));
        }
        deliver(
                command,
                cause == null
                        ? () -> command.complete(Objects.requireNonNull(response))
                        : () ->
                                command.result.completeExceptionally(
                                        known == null ? cause : known));
    }

    private void deliver(RenewedCommand<?, ?> command, Runnable completion) {
        if (steps.isCurrent()) {
            command.delivery = completion;
            steps.defer(completion);
        } else {
            completion.run();
        }
    }

    private void learn(RenewedCommand<?, ?> command, @Nullable Throwable failure) {
        timed.remove(command);
        if (failure == null) {
            pacer.succeeded(command.sentNanos, command.depth, resources.nanoTime(), timeoutNanos());
        } else if (is(failure, Reason.NO_LEADER) || failure.getClass() == OutcomeUnknown.class) {
            pacer.timedOut(timeoutNanos());
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private void retire(RaftSession ended) {
        if (session == ended) {
            usable = null;
            expired = session;
            session = null;
        }
    }

    private void move(RenewedCommand<?, ?> command, RaftSession ended) {
        retire(ended);
        command.moved = true;
        command.context = Objects.requireNonNullElse(command.context, Runnable::run);
        command.waitAgain();
        resources.readmit(command.payload.size());
        waitingCount.incrementAndGet();
        enqueue(command);
        inFlight.end();
    }

    private boolean isOvertaken(RenewedCommand<?, ?> command) {
        return command.moved && command.order < lastRunOrder.get();
    }

    // ---- waiting ----

    private void enqueue(RenewedCommand<?, ?> command) {
        waiting.add(command);
        if (session != null || command.moved) { // an opening ends in time, and names the cause
            timed.add(command);
        }
    }

    private void dequeue(RenewedCommand<?, ?> command) {
        waiting.remove(command);
        if (command.place != null) {
            WriteOrder.remove(command.place, command);
        }
        waitingCount.decrementAndGet();
    }

    private void refuse(RenewedCommand<?, ?> command, NotDone cause) {
        dequeue(command);
        timed.remove(command);
        resources.release(command.payload.size());
        command.payload = Payload.EMPTY;
        deliver(command, () -> command.result.completeExceptionally(cause));
    }

    private void setTimer() {
        if (cancelTimer != null
                && (timed.isEmpty() || timed.first().deadlineNanos - timerNanos < 0)) {
            cancelTimer.run();
            cancelTimer = null;
        }
        if (cancelTimer == null && !timed.isEmpty()) {
            timerNanos = timed.first().deadlineNanos;
            long delayNanos = Math.max(0, timerNanos - resources.nanoTime());
            cancelTimer = resources.runAfter(delayNanos, this::timerIsDue);
        }
    }

    /** Queues behind the results that have arrived in time, which the callbacks have yet to see. */
    private void timerIsDue() {
        long nowNanos = resources.nanoTime();
        resources.execute(() -> steps.submit(() -> expire(nowNanos)));
    }

    private void expire(long nowNanos) {
        if (cancelTimer != null && timerNanos - nowNanos <= 0) {
            cancelTimer = null;
        }
        while (!timed.isEmpty() && timed.first().deadlineNanos - nowNanos <= 0) {
            timeOut(timed.first());
        }
    }

    private void timeOut(RenewedCommand<?, ?> command) {
        if (!timed.remove(command)) {
            return;
        }
        if (waiting.contains(command)) {
            refuse(command, notSent(command));
        } else if (!command.hasEnded) {
            OutcomeUnknown late =
                    new OutcomeUnknown(
                            "the command had no response within the timeout, part of which it"
                                    + " waited for its session; it may have taken effect");
            deliver(command, () -> command.result.completeExceptionally(late));
        }
    }

    /** Returns the call that the waiting commands need next. */
    GuardedFuture.@Nullable Call awaited() {
        CompletableFuture<?> opening = lastOpening;
        return inFlight.calls()
                .findFirst()
                .orElse(opening == null ? null : GuardedFuture.callOf(opening));
    }

    /**
     * Delivers what a command waits for, on a thread that blocks on it. Those results, and the
     * timer, may be queued on the executor that this thread belongs to.
     */
    void helpDeliver(RenewedCommand<?, ?> command) {
        boolean isOverdue = command.deadlineNanos - resources.nanoTime() <= 0;
        CompletableFuture<?> opening = lastOpening;
        if (command.attempt() == null && opening != null) {
            inFlight.calls().forEach(GuardedFuture.Call::helpDeliver);
            help(GuardedFuture.callOf(opening));
        }
        help(command.attempt());
        steps.submit(isOverdue ? () -> timeOut(command) : () -> {});
    }

    private static void help(GuardedFuture.@Nullable Call call) {
        if (call != null) {
            call.helpDeliver();
        }
    }

    private Overloaded overloaded() {
        return new Overloaded(
                "group "
                        + group.id()
                        + " completes this session's commands more slowly than they are made, and"
                        + " would not finish this one within the timeout; nothing was done",
                Duration.ofNanos(pacer.neededNanos(inFlight.count()) / 2));
    }

    private NotDone notSent(RenewedCommand<?, ?> command) {
        if (command.refusal != null && session == null) {
            return command.refusal;
        }
        return new NotDone(
                Reason.NO_LEADER,
                isOvertaken(command)
                        ? "the command's session has expired, and a later command may have taken"
                                + " effect in it; nothing was done"
                        : "group "
                                + group.id()
                                + (session == null
                                        ? " opened no session"
                                        : " did not answer the session's earlier commands")
                                + " within the timeout; nothing was done");
    }
}
