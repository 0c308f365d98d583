package dev.lockstep.raft.admin.cluster;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs an expensive call for many callers, one run at a time. Callers that arrive during a run
 * share the next one, so no result predates its request.
 */
public final class SharedCall<T> {
    private final Supplier<CompletableFuture<T>> call;
    private final Executor executor;
    private CompletableFuture<?> last = CompletableFuture.completedFuture(true);
    private @Nullable CompletableFuture<T> next;

    public SharedCall(Supplier<CompletableFuture<T>> call, Executor executor) {
        this.call = call;
        this.executor = executor;
    }

    /** Returns the result of a run that starts after this call. */
    public synchronized CompletableFuture<T> get() {
        CompletableFuture<T> run = next;
        if (run == null || run.isDone()) {
            CompletableFuture<Boolean> registered = new CompletableFuture<>();
            // The previous run's failure has gone to its own callers.
            run =
                    CompletableFuture.allOf(last, registered)
                            .handle((result, failure) -> true)
                            .thenComposeAsync(unused -> start(), executor);
            next = run;
            last = run;
            registered.complete(true);
        }
        return run.copy();
    }

    private CompletableFuture<T> start() {
        synchronized (this) {
            next = null;
        }
        return call.get();
    }
}
