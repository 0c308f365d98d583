package dev.lockstep.raft.node;

import dev.lockstep.raft.concurrent.Abandonable;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.runtime.request.GuardedFuture;
import dev.lockstep.raft.runtime.request.WriteOrder;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One command of a {@link RenewingSession}. It waits for several calls in turn, and its future has
 * the deadlock check of the latest. The fields that are not final or volatile belong to the thread
 * that sends it, and otherwise to the steps of its {@link SessionRenewal}.
 *
 * @param <A> the session's response
 * @param <R> the application's result
 */
final class RenewedCommand<A, R> implements GuardedFuture.Call, WriteOrder.Waiting {
    /**
     * How commands are sent, and their responses decoded.
     *
     * @param isInSession false for a write that only keeps its thread's {@link WriteOrder} here
     */
    record Form<A, R>(
            BiFunction<RaftSession, Payload, CompletableFuture<A>> send,
            Function<A, R> decode,
            boolean isInSession) {}

    final long order;
    final long deadlineNanos;
    final CompletableFuture<R> result;
    final Form<A, R> form;

    private final SessionRenewal renewal;
    private volatile GuardedFuture.@Nullable Call attempt;

    /** Completes the future. Set once the outcome waits for a callback thread. */
    volatile @Nullable Runnable delivery;

    /** Whether its last attempt has an outcome. */
    volatile boolean hasEnded;

    /** Emptied at the end, because the caller may keep the future, which refers to this. */
    Payload payload;

    /** When the last attempt was sent, and how many were then in flight. */
    long sentNanos;

    int depth;

    /** Null unless later writes of its thread wait behind it. */
    WriteOrder.@Nullable Place place;

    /** Restores the caller's trace context. Null unless the command has waited. */
    @Nullable Executor context;

    /** Why the last attempt or opening did not run the command. */
    @Nullable NotDone refusal;

    /** Whether the command was sent in a session that has expired. */
    boolean moved;

    /**
     * Creates a command.
     *
     * @param opening the latest opening of a session, whose kind of future the result gets
     */
    RenewedCommand(
            SessionRenewal renewal,
            long order,
            Payload payload,
            long deadlineNanos,
            Form<A, R> form,
            @Nullable CompletableFuture<?> opening) {
        this.renewal = renewal;
        this.order = order;
        this.payload = payload;
        this.deadlineNanos = deadlineNanos;
        this.form = form;
        result =
                opening == null || opening instanceof GuardedFuture
                        ? GuardedFuture.of(this)
                        : opening.newIncompleteFuture();
    }

    CompletableFuture<A> sendIn(RaftSession session) {
        try {
            CompletableFuture<A> sent = form.send().apply(session, payload);
            attempt = GuardedFuture.callOf(sent);
            Abandonable.link(sent, result);
            return sent;
        } catch (RuntimeException e) { // from an application's wrapper
            return CompletableFuture.failedFuture(e);
        }
    }

    void waitAgain() {
        attempt = null;
    }

    void complete(A response) {
        delivery = null;
        try {
            result.complete(form.decode().apply(response));
        } catch (RaftException e) {
            result.completeExceptionally(e);
        }
    }

    GuardedFuture.@Nullable Call attempt() {
        return attempt;
    }

    private GuardedFuture.@Nullable Call awaited() {
        GuardedFuture.Call own = attempt;
        return own != null ? own : renewal.awaited();
    }

    @Override
    public Object scope() {
        return renewal.scope;
    }

    @Override
    public <T> CompletableFuture<T> append(
            Payload command, Function<Payload, CompletableFuture<T>> send) {
        return renewal.start(
                command,
                new Form<>((session, same) -> send.apply(same), response -> response, false));
    }

    boolean isIn(SessionRenewal other) {
        return renewal.equals(other);
    }

    @Override
    public boolean mayNeedCurrentThread() {
        GuardedFuture.Call call = awaited();
        return call != null && call.mayNeedCurrentThread();
    }

    @Override
    public @Nullable IllegalStateException deadlock() {
        GuardedFuture.Call call = awaited();
        return call == null || delivery != null ? null : call.deadlock();
    }

    @Override
    public void helpDeliver() {
        renewal.helpDeliver(this);
        Runnable queued = delivery;
        if (queued != null) {
            queued.run();
        }
    }

    @Override
    public void abandonWith(Future<?> wrapper) {
        if (wrapper instanceof CompletableFuture<?> outer) {
            var unused = outer.whenComplete((value, cause) -> result.cancel(false));
        }
    }
}
