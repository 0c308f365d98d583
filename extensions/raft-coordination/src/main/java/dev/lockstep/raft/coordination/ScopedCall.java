package dev.lockstep.raft.coordination;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.client.callback.CallbackFuture;
import dev.lockstep.raft.coordination.client.lease.RunningWork;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@link FencedLock#withLockAsync}. The permit never passes through the caller's
 * future, so a cancellation cannot lose it.
 */
final class ScopedCall<T extends @Nullable Object> {
    private static final String DURING_WORK =
            "another holder may have run, so check the work done under it";

    private final Function<? super Permit, ? extends CompletionStage<T>> work;
    private final CompletableFuture<T> result;
    private volatile RunningWork.@Nullable Run running;

    private ScopedCall(
            Function<? super Permit, ? extends CompletionStage<T>> work,
            CompletableFuture<T> result) {
        this.work = work;
        this.result = result;
    }

    static <T extends @Nullable Object> CompletableFuture<T> start(
            FencedLock lock, Function<? super Permit, ? extends CompletionStage<T>> work) {
        Objects.requireNonNull(work, "work");
        CompletableFuture<Permit> request = lock.acquireAsync();
        CompletableFuture<T> result =
                request instanceof CallbackFuture<Permit> own
                        ? own.newSibling()
                        : request.newIncompleteFuture();
        ScopedCall<T> call = new ScopedCall<>(work, result);
        Connection.always(call.result, () -> request.cancel(false));
        Connection.when(request, call::run, call.result::completeExceptionally);
        return call.result;
    }

    private void run(Permit permit) {
        running = permit instanceof Permits.Handle own ? own.beginWork(null) : null;
        if (result.isDone() || !permit.isHeld()) {
            release(permit, null, lossOf(permit, "the function did not run"));
            return;
        }
        CompletionStage<T> stage;
        try {
            stage = Objects.requireNonNull(work.apply(permit), "the function returned no stage");
        } catch (Throwable e) {
            release(permit, null, e);
            return;
        }
        // The stage is never cancelled: that would complete it while its work goes on.
        var unused = stage.whenComplete((value, failure) -> release(permit, value, failure));
    }

    private void release(Permit permit, @Nullable T value, @Nullable Throwable thrown) {
        Throwable failure = thrown == null ? lossOf(permit, DURING_WORK) : unwrap(thrown);
        RunningWork.Run run = running;
        if (run != null) {
            run.end();
        }
        Connection.always(
                permit.releaseAsync(),
                () -> {
                    if (failure == null) {
                        result.complete(value);
                    } else {
                        result.completeExceptionally(failure);
                    }
                });
    }

    private static Throwable unwrap(Throwable thrown) {
        Throwable cause = thrown.getCause();
        return thrown instanceof CompletionException && cause != null ? cause : thrown;
    }

    private static @Nullable LockLostException lossOf(Permit permit, String effect) {
        if (permit.isHeld()
                || (permit instanceof Permits.Handle own && own.wasReleasedByHolder())) {
            return null;
        }
        return new LockLostException(
                "the lock (token "
                        + permit.token()
                        + ") was lost"
                        + (permit instanceof Permits.Handle own
                                ? " because " + own.lossReason()
                                : "")
                        + "; "
                        + effect);
    }
}
