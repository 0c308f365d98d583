package dev.lockstep.raft.runtime.admin;

import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.runtime.request.Completion;
import dev.lockstep.raft.runtime.request.ReplyCompletion;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Deduplicates membership changes forwarded by other replicas. A requester retries if it gets no
 * reply, for example because the leader is not connected to it yet. Confined to the core loop.
 */
final class ForwardedChanges {
    private static final int MAX_RETAINED = 64;

    private final Map<Ticket, Forwarded> known = new LinkedHashMap<>();

    private record Forwarded(
            long id, ReplyCompletion requester, CompletableFuture<Configuration> outcome) {}

    /**
     * Returns whether the request is a duplicate, and if so replies with the original's outcome.
     */
    boolean isKnown(Ticket ticket, Completion requester) {
        Forwarded change = known.get(ticket);
        if (change == null) {
            return false;
        }
        replyWhenDone(change.outcome(), requester);
        return true;
    }

    /** Registers a new request, and returns the waiter to complete with its outcome. */
    Waiter<Configuration> add(Ticket ticket, long id, ReplyCompletion requester) {
        if (known.size() >= MAX_RETAINED) {
            known.values().stream()
                    .filter(each -> each.outcome().isDone())
                    .findFirst()
                    .ifPresent(known.values()::remove);
        }
        Waiter<Configuration> change = new Waiter<>(Runnable::run);
        known.put(ticket, new Forwarded(id, requester, change.future()));
        replyWhenDone(change.future(), requester);
        return change;
    }

    /**
     * Tells the requester to retry a change that did not start, and forgets the request.
     *
     * @return false if the change was not forwarded by another replica
     */
    boolean returnToRequester(long id, String reason) {
        for (Iterator<Forwarded> all = known.values().iterator(); all.hasNext(); ) {
            Forwarded change = all.next();
            if (change.id() == id) {
                all.remove();
                change.requester().retryLater(reason);
                return true;
            }
        }
        return false;
    }

    private static void replyWhenDone(
            CompletableFuture<Configuration> change, Completion requester) {
        CompletableFuture<?> unused =
                change.whenComplete((made, cause) -> sendOutcome(requester, made, cause));
    }

    private static void sendOutcome(
            Completion requester, @Nullable Configuration made, @Nullable Throwable cause) {
        if (made != null) {
            requester.done(made.index(), MembershipFormat.encode(made.membership()));
        } else if (cause instanceof NotDone notDone) {
            requester.notDone(notDone);
        } else if (cause instanceof OutcomeUnknown unknown) {
            requester.unknown(unknown);
        }
    }
}
