package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.ProposalReply.Outcome;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.result.ResultAccount;
import java.util.function.Consumer;

/** Sends a request's outcome to the replica that forwarded it. */
public final class ReplyCompletion implements Completion, ResultReceiver {
    private final long id;
    private final ResultAccount account;
    private final Consumer<Reply> sender;

    /** A reply without its term, which is added when it is sent. */
    public record Reply(long id, Outcome outcome, long index, Payload result) {
        public ProposalReply in(long term) {
            return new ProposalReply(term, id, outcome, index, result);
        }
    }

    /** Creates a completion. The sender must be thread-safe, and charge results to the account. */
    public ReplyCompletion(long id, ResultAccount account, Consumer<Reply> sender) {
        this.account = account;
        this.id = id;
        this.sender = sender;
    }

    @Override
    public ResultReceiver receiver() {
        return this;
    }

    @Override
    public ResultAccount account() {
        return account;
    }

    @Override
    public void done(long index, Payload result) {
        sender.accept(new Reply(id, Outcome.DONE, index, result));
    }

    /** Asks the requester to find the leader again and retry. Nothing was appended. */
    public void retryLater(String reason) {
        sender.accept(new Reply(id, Outcome.NOT_LEADER, 0, Payload.of(reason)));
    }

    /** Reports that the state machine refused the command, so a retry is pointless. */
    public void invalid(NotDone cause) {
        sender.accept(
                new Reply(
                        id,
                        Outcome.NOT_DONE,
                        ReplyFields.INVALID_CODE,
                        ReplyFields.encodeRefusal(cause)));
    }

    /** Returns a command that must follow one that is not in the log; nothing was appended. */
    public void tooEarly(long appendedPosition) {
        sender.accept(
                new Reply(
                        id,
                        Outcome.NOT_LEADER,
                        ReplyFields.encodeTooEarly(appendedPosition),
                        Payload.EMPTY));
    }

    public void notLeader() {
        sender.accept(new Reply(id, Outcome.NOT_LEADER, 0, Payload.EMPTY));
    }

    @Override
    public void notDone(NotDone cause) {
        Outcome outcome =
                cause instanceof Overloaded
                        ? Outcome.OVERLOADED
                        : cause.reason() == NotDone.Reason.DISK_FULL
                                ? Outcome.DISK_FULL
                                : Outcome.NOT_DONE;
        Payload result =
                cause instanceof Overloaded overloaded
                        ? ReplyFields.encodeRetryHint(overloaded.retryAfter())
                        : Payload.of(cause.getMessage());
        sender.accept(new Reply(id, outcome, ReplyFields.encodeReason(cause.reason()), result));
    }

    @Override
    public void unknown(OutcomeUnknown cause) {
        sender.accept(new Reply(id, Outcome.UNKNOWN, 0, Payload.of(cause.getMessage())));
    }
}
