package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.runtime.loop.HostFailure;
import dev.lockstep.raft.runtime.loop.OpenCalls;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** A future that the library completes from a call's result. It fails if the host does. */
public final class DerivedCall implements OpenCalls.Call {
    private final PendingCall<?> call;
    private final CompletableFuture<?> derived;

    private DerivedCall(PendingCall<?> call, CompletableFuture<?> derived) {
        this.call = call;
        this.derived = derived;
    }

    /**
     * Runs the action that completes {@code derived} once the request has completed. A plain {@code
     * whenComplete} would hide a JVM error in the action and leave {@code derived} incomplete.
     */
    public static <T> void whenComplete(
            CompletableFuture<T> request,
            CompletableFuture<?> derived,
            BiConsumer<T, @Nullable Throwable> action) {
        if (!(request instanceof GuardedFuture<T> guarded
                && guarded.call() instanceof PendingCall<?> call)) {
            CompletableFuture<T> unused = request.whenComplete(action);
            return;
        }
        CompletableFuture<T> unused =
                request.whenComplete(
                        (result, cause) -> {
                            try {
                                action.accept(result, cause);
                            } catch (VirtualMachineError | LinkageError e) {
                                call.failStop().fail(e);
                            }
                        });
        call.failStop().calls().add(new DerivedCall(call, derived));
    }

    @Override
    public boolean isFinished() {
        return PendingCall.isFinished(derived);
    }

    @Override
    public void abort(HostFailure failure) {
        call.abort(derived, failure);
    }
}
