package dev.lockstep.raft.node;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.runtime.request.GuardedFuture;
import dev.lockstep.raft.spi.Abandonable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One command of a {@link RenewingSession}. It waits for several calls in turn, and its future has
 * the deadlock check of the latest. The fields that are not final or volatile are guarded by its
 * {@link SessionRenewal}.
 */
final class RenewedCommand<R> implements GuardedFuture.Call {
    final long order;
    final long deadlineNanos;
    final CompletableFuture<R> result;
    private final SessionRenewal renewal;
    private final Function<Payload, R> decode;
    private volatile GuardedFuture.@Nullable Call awaited;

    /** Emptied at the end, because the caller may keep the future, which refers to this. */
    Payload payload;

    /** Why the last attempt did not run the command. */
    @Nullable NotDone refusal;

    /** Null if the command has not needed a timer. */
    @Nullable Runnable cancelTimer;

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
            Function<Payload, R> decode,
            CompletableFuture<?> opening) {
        this.renewal = renewal;
        this.order = order;
        this.payload = payload;
        this.deadlineNanos = deadlineNanos;
        this.decode = decode;
        awaited = GuardedFuture.callOf(opening);
        result = awaited == null ? opening.newIncompleteFuture() : GuardedFuture.of(this);
    }

    void dependOn(CompletableFuture<?> future) {
        GuardedFuture.Call call = GuardedFuture.callOf(future);
        if (call != null) {
            awaited = call;
        }
    }

    CompletableFuture<Payload> sendIn(RaftSession session) {
        try {
            CompletableFuture<Payload> sent = session.propose(payload);
            dependOn(sent);
            Abandonable.link(sent, result);
            return sent;
        } catch (RuntimeException e) { // from an application's wrapper
            return CompletableFuture.failedFuture(e);
        }
    }

    void complete(Payload response) {
        try {
            result.complete(decode.apply(response));
        } catch (RaftException e) {
            result.completeExceptionally(e);
        }
    }

    @Override
    public boolean mayNeedCurrentThread() {
        GuardedFuture.Call call = awaited;
        return call != null && call.mayNeedCurrentThread();
    }

    @Override
    public @Nullable IllegalStateException deadlock() {
        GuardedFuture.Call call = awaited;
        return call == null ? null : call.deadlock();
    }

    @Override
    public void helpDeliver() {
        renewal.helpDeliver(this);
    }

    void helpAwaitedCall() {
        GuardedFuture.Call call = awaited;
        if (call != null) {
            call.helpDeliver();
        }
    }

    @Override
    public void abandonWith(Future<?> wrapper) {
        if (wrapper instanceof CompletableFuture<?> outer) {
            var unused = outer.whenComplete((value, cause) -> result.cancel(false));
        }
    }
}
