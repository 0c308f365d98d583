package dev.lockstep.raft.node;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.SessionExpired;
import dev.lockstep.raft.runtime.request.CallTimer;
import dev.lockstep.raft.runtime.request.DerivedCall;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends the commands of a {@link RenewingSession} in one session after another. Thread-safe.
 *
 * <p>A session is replaced only once the group has ended it, so none of its commands can take
 * effect later. The next one gets no command until all earlier attempts have ended, because any of
 * them may still have to move, and must then go first.
 *
 * <p>Futures are completed, and callbacks attached, only after the lock has been released: the
 * methods under the lock add that work to a list.
 */
final class SessionRenewal {
    /** As much as a remote client holds of pending requests. */
    private static final long MAX_WAITING_BYTES = 64 << 20;

    private static final int COMMAND_OVERHEAD_BYTES = 256;

    private final GroupClient group;
    private final CallTimer timer;
    private final TreeSet<RenewedCommand<?>> waiting =
            new TreeSet<>(Comparator.comparingLong(command -> command.order));

    private final Set<RenewedCommand<?>> inFlight = new HashSet<>();

    /** Null before the first opening has succeeded, and after an expiry. */
    private @Nullable RaftSession session;

    private @Nullable CompletableFuture<RaftSession> lastOpening;
    private boolean isOpening;

    /** The history of the latest session, if it is known. */
    private @Nullable UUID history;

    /** Whether that history is new, and no command has reported it yet. */
    private boolean isHistoryNew;

    private long waitingBytes;

    /** The session that has expired, for as long as attempts are in flight in it. */
    private @Nullable RaftSession expired;

    private long lastOrder;

    /** The latest command that has taken effect, or may have. */
    private long lastRunOrder;

    private boolean closed;

    SessionRenewal(GroupClient group) {
        this.group = group;
        GroupClient inner = group;
        while (inner instanceof ForwardingGroupClient wrapper) {
            inner = ForwardingGroupClient.delegateOf(wrapper);
        }
        timer = inner instanceof CallTimer own ? own : CallTimer.SYSTEM;
    }

    <R> CompletableFuture<R> propose(Payload payload, Function<Payload, R> decode) {
        long deadlineNanos = timer.nanoTime() + group.callTimeout().toNanos();
        List<Runnable> later = new ArrayList<>(0);
        RenewedCommand<R> command;
        RaftSession usable;
        synchronized (this) {
            if (closed || waitingBytes >= MAX_WAITING_BYTES) {
                return ManagedFuture.failed(refusalOfNew());
            }
            long order = ++lastOrder;
            if (session == null && !isOpening) {
                open(later);
            }
            CompletableFuture<?> opening = Objects.requireNonNull(lastOpening);
            command = new RenewedCommand<>(this, order, payload, deadlineNanos, decode, opening);
            usable = expired != null || isHistoryNew ? null : session;
            if (usable == null) {
                enqueue(command);
                advance(later);
            } else {
                inFlight.add(command);
            }
        }
        if (usable == null) {
            later.forEach(Runnable::run);
        } else {
            watch(command, command.sendIn(usable));
        }
        return command.result;
    }

    private NotDone refusalOfNew() {
        return closed
                ? new NotDone(NotDone.Reason.CLOSED, "this session is closed; nothing was done")
                : new Overloaded(
                        (MAX_WAITING_BYTES >> 20)
                                + " MiB of commands wait for a session of group "
                                + group.id()
                                + " to open; nothing was done. Wait for some to complete",
                        Duration.ofMillis(100));
    }

    void close() {
        List<Runnable> later = new ArrayList<>();
        synchronized (this) {
            closed = true;
            advance(later);
        }
        later.forEach(Runnable::run);
    }

    /** Sends the waiting commands, opens a session for them, or closes one that is not needed. */
    private void advance(List<Runnable> later) {
        if (expired != null && inFlight.isEmpty()) {
            expired.close();
            expired = null;
        }
        RaftSession open = session;
        if (open == null && !isOpening && !waiting.isEmpty()) {
            open(later);
        }
        if (isHistoryNew && expired == null && !waiting.isEmpty()) {
            isHistoryNew = false;
            NotDone refusal = historyChanged();
            List.copyOf(waiting).forEach(command -> fail(command, refusal, later));
        }
        while (open != null && expired == null && !waiting.isEmpty()) {
            RenewedCommand<?> command = waiting.first();
            if (command.result.isDone()
                    || command.order < lastRunOrder
                    || timer.nanoTime() - command.deadlineNanos >= 0) {
                fail(command, notSent(command), later);
            } else {
                dequeue(command);
                inFlight.add(command);
                CompletableFuture<Payload> sent = command.sendIn(open);
                startTimer(command);
                later.add(() -> watch(command, sent));
            }
        }
        if (closed && open != null && inFlight.isEmpty() && waiting.isEmpty()) {
            open.close();
            session = null;
        }
    }

    // ---- opening ----

    private void open(List<Runnable> later) {
        CompletableFuture<RaftSession> opening = startOpening();
        long lastServed = lastOrder;
        lastOpening = opening;
        isOpening = true;
        waiting.forEach(command -> command.dependOn(opening));
        later.add(
                () -> {
                    var unused =
                            opening.whenComplete((next, cause) -> opened(next, cause, lastServed));
                });
    }

    private CompletableFuture<RaftSession> startOpening() {
        try {
            return group.openSession();
        } catch (RuntimeException e) { // from an application's wrapper
            return ManagedFuture.failed(e);
        }
    }

    /**
     * Handles the outcome of an opening.
     *
     * @param lastServed the latest command that was waiting when it began. Later ones have time
     *     left for another
     */
    private void opened(@Nullable RaftSession next, @Nullable Throwable cause, long lastServed) {
        List<Runnable> later = new ArrayList<>();
        UUID now = next == null ? null : group.history().orElse(null);
        synchronized (this) {
            isOpening = false;
            session = next;
            if (cause != null) {
                NotDone refusal = notOpened(cause);
                for (RenewedCommand<?> command : List.copyOf(waiting)) {
                    if (command.order <= lastServed) {
                        fail(command, refusal, later);
                    } else {
                        command.refusal = refusal;
                        startTimer(command);
                    }
                }
            }
            isHistoryNew |= history != null && now != null && !history.equals(now);
            history = now == null ? history : now;
            advance(later);
        }
        later.forEach(Runnable::run);
    }

    /** An unsent command is not done, even if the opening has an unknown outcome. */
    private static NotDone notOpened(Throwable cause) {
        if (RaftException.in(cause) instanceof NotDone notDone) {
            return notDone;
        }
        NotDone refusal =
                new NotDone(
                        NotDone.Reason.NO_LEADER,
                        "the command was not sent, because no session could be opened: "
                                + cause.getMessage());
        refusal.initCause(cause);
        return refusal;
    }

    private NotDone historyChanged() {
        return new NotDone(
                NotDone.Reason.SESSION_EXPIRED,
                "group "
                        + group.id()
                        + " was created again, restored or recovered (its history is now "
                        + history
                        + "), which has ended the session; nothing was done. Read the current"
                        + " state. Further commands go to the new history");
    }

    // ---- attempts ----

    private void watch(RenewedCommand<?> command, CompletableFuture<Payload> sent) {
        DerivedCall.whenComplete(
                sent, command.result, (response, cause) -> ended(command, response, cause));
    }

    private void ended(
            RenewedCommand<?> command, @Nullable Payload response, @Nullable Throwable cause) {
        RaftException known = cause == null ? null : RaftException.in(cause);
        NotDone refusal = known instanceof NotDone notDone ? notDone : null;
        boolean moves = refusal != null && refusal.reason() == NotDone.Reason.SESSION_EXPIRED;
        List<Runnable> later = new ArrayList<>(0);
        synchronized (this) {
            inFlight.remove(command);
            if (refusal == null) {
                lastRunOrder = Math.max(lastRunOrder, command.order);
            }
            if ((moves || known instanceof SessionExpired) && expired == null) {
                expired = session;
                session = null;
            }
            if (moves) {
                command.refusal = refusal;
                enqueue(command);
                command.dependOn(Objects.requireNonNull(lastOpening));
                startTimer(command);
            } else {
                release(command, later);
            }
            advance(later);
        }
        later.forEach(Runnable::run);
        if (cause == null) {
            command.complete(Objects.requireNonNull(response));
        } else if (!moves) {
            command.result.completeExceptionally(known == null ? cause : known);
        }
    }

    // ---- waiting ----

    private void enqueue(RenewedCommand<?> command) {
        waiting.add(command);
        waitingBytes += COMMAND_OVERHEAD_BYTES + command.payload.size();
    }

    private void dequeue(RenewedCommand<?> command) {
        waiting.remove(command);
        waitingBytes -= COMMAND_OVERHEAD_BYTES + command.payload.size();
    }

    private void fail(RenewedCommand<?> command, NotDone cause, List<Runnable> later) {
        dequeue(command);
        release(command, later);
        later.add(() -> command.result.completeExceptionally(cause));
    }

    private static void release(RenewedCommand<?> command, List<Runnable> later) {
        command.payload = Payload.EMPTY;
        if (command.cancelTimer != null) {
            later.add(command.cancelTimer);
        }
    }

    /** Called when a command starts to wait for a call that may outlast its own deadline. */
    private void startTimer(RenewedCommand<?> command) {
        if (command.cancelTimer == null) {
            long leftNanos = Math.max(0, command.deadlineNanos - timer.nanoTime());
            command.cancelTimer = timer.runAfter(leftNanos, () -> timeOut(command));
        }
    }

    /**
     * Delivers what a command waits for, on a thread that blocks on it. Those results, and its
     * timer, may be queued on the executor that this thread belongs to.
     */
    void helpDeliver(RenewedCommand<?> command) {
        List<RenewedCommand<?>> earlier;
        boolean isOverdue;
        synchronized (this) {
            earlier = waiting.contains(command) ? List.copyOf(inFlight) : List.of();
            isOverdue =
                    command.cancelTimer != null && timer.nanoTime() - command.deadlineNanos >= 0;
        }
        earlier.forEach(RenewedCommand::helpAwaitedCall);
        command.helpAwaitedCall();
        if (isOverdue) {
            timeOut(command);
        }
    }

    private void timeOut(RenewedCommand<?> command) {
        List<Runnable> later = new ArrayList<>();
        synchronized (this) {
            if (waiting.contains(command)) {
                fail(command, notSent(command), later);
            }
        }
        later.forEach(Runnable::run);
        if (!command.result.isDone()) {
            command.result.completeExceptionally(
                    new OutcomeUnknown(
                            "the command had no response within the timeout, part of which went"
                                    + " into opening a session; it may have taken effect"));
        }
    }

    private NotDone notSent(RenewedCommand<?> command) {
        NotDone last = command.refusal;
        if (last != null && last.reason() != NotDone.Reason.SESSION_EXPIRED) {
            return last;
        }
        return new NotDone(
                NotDone.Reason.NO_LEADER,
                command.order < lastRunOrder
                        ? "the command's session has expired, and a later command may have taken"
                                + " effect in it; nothing was done"
                        : "no session of group "
                                + group.id()
                                + " opened within the timeout; nothing was done");
    }
}
