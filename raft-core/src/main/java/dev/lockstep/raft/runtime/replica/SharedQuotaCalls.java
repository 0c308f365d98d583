package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.runtime.request.DirectCalls;
import dev.lockstep.raft.runtime.request.SharedQuotaMachine;
import dev.lockstep.raft.spi.AccessPolicy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Proposes a remote client's commands within its share of a {@link SharedQuotaMachine}. */
public final class SharedQuotaCalls {
    private SharedQuotaCalls() {}

    /**
     * Starts a proposal if its command fits, and holds the reservation until it has ended.
     *
     * @param refusal makes the result of a command that does not fit
     */
    public static <T> CompletableFuture<T> propose(
            GroupHandle group,
            List<AccessPolicy> policies,
            Payload command,
            Supplier<CompletableFuture<T>> proposal,
            Function<NotDone, CompletableFuture<T>> refusal) {
        SharedQuotaMachine machine = policies.isEmpty() ? null : group.sharedQuotas();
        Runnable release;
        try {
            release = machine == null ? null : machine.reserve(policies, command);
        } catch (NotDone e) {
            return refusal.apply(e);
        }
        if (release == null) {
            return proposal.get();
        }
        CompletableFuture<T> result;
        try {
            result = proposal.get();
        } catch (RuntimeException e) {
            release.run();
            throw e;
        }
        CompletableFuture<T> unused =
                result.whenComplete((value, failure) -> ended(group, failure, release));
        return result;
    }

    /** Only a leader has applied a command by the time that it responds. */
    private static void ended(GroupHandle group, @Nullable Throwable failure, Runnable release) {
        if (failure instanceof NotDone
                || (failure == null && group.view().roleView().role() == Role.LEADER)) {
            release.run();
        } else {
            CompletableFuture<Long> unused =
                    DirectCalls.start(group::awaitReady).whenComplete((index, e) -> release.run());
        }
    }

    /** Refuses a session command, unless an earlier attempt has run. */
    public static CompletableFuture<Payload> refuseOnce(
            GroupHandle group, SessionId session, long sequence, NotDone refusal) {
        if (refusal.reason() != NotDone.Reason.REFUSED) {
            return CompletableFuture.failedFuture(refusal);
        }
        RepeatableCall call = new RepeatableCall(group, session, sequence);
        CompletableFuture<Payload> future = call.future();
        call.notDone(refusal);
        return future;
    }
}
