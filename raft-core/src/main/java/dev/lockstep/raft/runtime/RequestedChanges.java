package dev.lockstep.raft.runtime;

import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Changes of the membership that other replicas have asked for here, and how they ended. Who hears
 * no answer asks again, since it may not be connected yet with who answers; it is the same change
 * then, not another one. Used in the host's loop only.
 */
final class RequestedChanges {
    private static final int MOST_KEPT = 64;

    private final Map<Ticket, CompletableFuture<Configuration>> known = new LinkedHashMap<>();

    /** Answers, now or when it ends, if it was asked for before; returns whether it was. */
    boolean isKnown(Ticket ticket, Completion asking) {
        CompletableFuture<Configuration> change = known.get(ticket);
        if (change == null) {
            return false;
        }
        answer(change, asking);
        return true;
    }

    /** Takes a new one; whoever makes it tells what this returns. */
    Waiter<Configuration> add(Ticket ticket, Completion asking) {
        if (known.size() >= MOST_KEPT) {
            known.remove(known.keySet().iterator().next());
        }
        Waiter<Configuration> change = new Waiter<>(Runnable::run);
        known.put(ticket, change.future());
        answer(change.future(), asking);
        return change;
    }

    private static void answer(CompletableFuture<Configuration> change, Completion asking) {
        CompletableFuture<?> unused = change.whenComplete((made, why) -> tell(asking, made, why));
    }

    private static void tell(
            Completion asking, @Nullable Configuration made, @Nullable Throwable why) {
        if (made != null) {
            asking.done(made.index(), MembershipFormat.encode(made.membership()));
        } else if (why instanceof NotDone notDone) {
            asking.notDone(notDone);
        } else if (why instanceof OutcomeUnknown unknown) {
            asking.unknown(unknown);
        }
    }
}
