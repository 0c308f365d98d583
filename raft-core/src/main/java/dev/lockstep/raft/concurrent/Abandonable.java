package dev.lockstep.raft.concurrent;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/**
 * The future of a call that is not sent, or sent again, once its caller has completed that future.
 * A library that wraps the future in one of its own passes this on with {@link #link}.
 */
public interface Abandonable {
    /** Also abandons the call once the wrapper is done. Replaces any earlier wrapper. */
    void abandonWith(Future<?> wrapper);

    /**
     * Abandons a call once the future that wraps it is done, for example by cancellation. The call
     * inspects the wrapper, so a dependent stage that blocks cannot delay this.
     */
    static void link(CompletableFuture<?> call, CompletableFuture<?> wrapper) {
        if (call instanceof Abandonable abandonable) {
            abandonable.abandonWith(wrapper);
        } else if (!call.isDone()) {
            var unused = wrapper.whenComplete((value, cause) -> call.cancel(false));
        }
    }
}
