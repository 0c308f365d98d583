package dev.lockstep.raft.runtime.session;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.runtime.request.Completion;
import dev.lockstep.raft.runtime.request.ProposalCall;
import dev.lockstep.raft.runtime.request.ResultMapper;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A session command that its caller has numbered, and may have proposed before. Validation can
 * refuse now what it accepted then, so a refusal is reported only after a linearizable read has
 * shown that the command has not run.
 */
public final class RepeatableCall<T> extends ProposalCall<T> {
    private final SessionGroup group;
    private final SessionId session;
    private final long sequence;

    public RepeatableCall(
            SessionGroup group, SessionId session, long sequence, ResultMapper<T> mapper) {
        super(group.context(), mapper);
        this.group = group;
        this.session = session;
        this.sequence = sequence;
    }

    @Override
    public void notDone(NotDone cause) {
        if (cause.reason() != NotDone.Reason.REFUSED) {
            super.notDone(cause);
            return;
        }
        CompletableFuture<?> unused =
                group.inspect(state -> state.sessionResponse(session, sequence))
                        .whenComplete((stored, failure) -> settle(cause, stored, failure));
    }

    private void settle(NotDone refusal, @Nullable Stamped stored, @Nullable Throwable failure) {
        if (stored != null && stored.answer().size() == 0) {
            super.notDone(refusal);
        } else if (stored != null) {
            Completion decoder = new SessionCompletion(this, group.context().group());
            decoder.retried();
            decoder.done(stored.index(), stored.answer());
        } else if (failure instanceof NotDone here && concernsOnlyThisHost(here)) {
            super.notDone(here); // as for a valid command, so that a client tries again
        } else {
            unknown(
                    new OutcomeUnknown(
                            "this attempt was refused, but an earlier one with the same sequence"
                                    + " number may have taken effect, which this replica cannot"
                                    + " check ("
                                    + failure
                                    + "). The refusal: "
                                    + refusal.getMessage()));
        }
    }

    private static boolean concernsOnlyThisHost(NotDone failure) {
        return switch (failure.reason()) {
            case CLOSED, HALTED, OVERLOADED -> true;
            default -> false;
        };
    }
}
