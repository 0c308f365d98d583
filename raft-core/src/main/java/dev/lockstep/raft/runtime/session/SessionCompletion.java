package dev.lockstep.raft.runtime.session;

import dev.lockstep.raft.applied.SessionResponse;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionExpired;
import dev.lockstep.raft.runtime.request.Completion;
import dev.lockstep.raft.runtime.request.PendingCall;
import dev.lockstep.raft.runtime.request.ProposalCall;
import dev.lockstep.raft.runtime.request.ResultReceiver;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the session table's response into a proposal's outcome. After an attempt with an unknown
 * outcome, a refusal does not prove that the command never ran.
 */
public final class SessionCompletion implements Completion {
    private static final String WHERE_TO_SEE_BUDGETS =
            ". 'lockstep status' shows each member's budget under MEMORY";

    private final Completion next;
    private final GroupId group;

    /** Written on the core loop before another thread delivers the outcome. */
    private boolean triedBefore;

    public SessionCompletion(Completion next, GroupId group) {
        this.next = next;
        this.group = group;
    }

    @Override
    public void retried() {
        triedBefore = true;
    }

    @Override
    public boolean isAbandoned() {
        return next.isAbandoned();
    }

    @Override
    public @Nullable ResultReceiver receiver() {
        return next.receiver();
    }

    @Override
    public @Nullable ProposalCall<?> call() {
        return next.call();
    }

    @Override
    public void routed(PendingCall.Route route) {
        next.routed(route);
    }

    @Override
    public void done(long index, Payload result) {
        SessionResponse response;
        try {
            response = SessionResponse.decode(result);
        } catch (IllegalArgumentException e) {
            next.unknown(
                    new OutcomeUnknown(
                            "the leader's response requires a later version to "
                                    + "decode; the command may have taken effect"));
            return;
        }
        switch (response.outcome()) {
            case DONE -> next.done(index, response.response());
            case EXPIRED -> expired();
            case FULL ->
                    didNotRun(
                            NotDone.Reason.SESSION_FULL,
                            "the limit on retained results was reached for this "
                                    + "session (max-session-answers) or for the group (its quota, a"
                                    + " share of the smallest memory budget), "
                                    + "because clients are still waiting for older results"
                                    + WHERE_TO_SEE_BUDGETS);
            case FORGOTTEN ->
                    next.unknown(
                            new OutcomeUnknown(
                                    "the result was discarded, because the client has released this "
                                            + "sequence number or the replica had no memory for it;"
                                            + " the command did not run "
                                            + "now, but an earlier attempt may have"));
            case TOO_MANY_SESSIONS ->
                    didNotRun(
                            NotDone.Reason.TOO_MANY_SESSIONS,
                            "group "
                                    + group
                                    + " has reached its limit on sessions (max-sessions) or "
                                    + "their quota, a share of the smallest memory budget: close"
                                    + " some sessions, or wait "
                                    + "for idle ones to expire"
                                    + WHERE_TO_SEE_BUDGETS);
            case MALFORMED ->
                    didNotRun(
                            NotDone.Reason.REFUSED,
                            "the replicas of group "
                                    + group
                                    + " could not decode the entry and may be running an older version");
        }
    }

    private void expired() {
        if (triedBefore) {
            next.unknown(
                    new SessionExpired(
                            "the session has ended in group "
                                    + group
                                    + ". The command did not run now, but an earlier attempt "
                                    + "may have. Open a new session; repeating the command "
                                    + "there may run it twice"));
        } else {
            next.notDone(
                    new NotDone(
                            NotDone.Reason.SESSION_EXPIRED,
                            "the session has ended in group "
                                    + group
                                    + ". This call did nothing; an earlier call with the same sequence may have"));
        }
    }

    private void didNotRun(NotDone.Reason reason, String cause) {
        if (triedBefore) {
            next.unknown(
                    new OutcomeUnknown(
                            cause
                                    + "; the command did not run now, but an earlier attempt may have"));
        } else {
            next.notDone(new NotDone(reason, cause + "; nothing was done"));
        }
    }

    @Override
    public void notDone(NotDone cause) {
        next.notDone(cause);
    }

    @Override
    public void unknown(OutcomeUnknown cause) {
        next.unknown(cause);
    }
}
