package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.spi.AccessPolicy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The proposal of a remote client that has access policies. A state machine validates a command on
 * the thread that proposes it, and can then reserve space in that client's share of its quotas.
 */
public final class RestrictedCall {
    private static final ThreadLocal<@Nullable RestrictedCall> CURRENT = new ThreadLocal<>();

    private final List<AccessPolicy> policies;
    private @Nullable Runnable release;
    private @Nullable Overloaded overloaded;

    private RestrictedCall(List<AccessPolicy> policies) {
        this.policies = policies;
    }

    /**
     * Starts a proposal.
     *
     * @param policies the client's policies, which have admitted the command
     * @param ended gets the release of a reservation, and the proposal's failure or null. It must
     *     run the release once the command has failed or this replica has applied it
     */
    public static <T> CompletableFuture<T> propose(
            List<AccessPolicy> policies,
            Supplier<CompletableFuture<T>> proposal,
            BiConsumer<Runnable, @Nullable Throwable> ended) {
        RestrictedCall call = new RestrictedCall(policies);
        CompletableFuture<T> result = null;
        CURRENT.set(call);
        try {
            result = proposal.get();
        } finally {
            CURRENT.remove();
            Runnable release = call.release;
            if (release != null && result == null) {
                release.run();
            } else if (release != null && result != null) {
                var unused =
                        result.whenComplete((value, failure) -> ended.accept(release, failure));
            }
        }
        return call.overloaded == null ? result : ManagedFuture.failed(call.overloaded);
    }

    /**
     * Reserves space if this thread is proposing for such a client, and otherwise does nothing.
     *
     * @param reservation returns the action that releases the space, or null if it needs none, or
     *     throws {@link NotDone}
     */
    public static void reserve(Function<List<AccessPolicy>, @Nullable Runnable> reservation) {
        RestrictedCall call = CURRENT.get();
        if (call == null || call.release != null) {
            return;
        }
        try {
            call.release = reservation.apply(call.policies);
        } catch (Overloaded e) {
            // Validation cannot report overload, so propose replaces this failure.
            call.overloaded = e;
            throw new NotDone(NotDone.Reason.BEHIND, String.valueOf(e.getMessage()));
        }
    }
}
