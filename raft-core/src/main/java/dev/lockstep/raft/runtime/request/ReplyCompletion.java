package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.ProposalReply.Outcome;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.ResultAccount;
import java.util.function.Consumer;

/** Sends a request's outcome to the replica that forwarded it. */
public final class ReplyCompletion implements Completion, ResultReceiver {
    private static final long OVERWRITTEN_CODE = 1;
    private static final long LEADER_GONE_CODE = 2;
    static final long INVALID_CODE = 3;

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
                new Reply(id, Outcome.NOT_DONE, INVALID_CODE, Payload.of(cause.getMessage())));
    }

    /** Returns a command that must follow one that is not in the log; nothing was appended. */
    public void tooEarly(long appendedPosition) {
        sender.accept(new Reply(id, Outcome.NOT_LEADER, appendedPosition + 1, Payload.EMPTY));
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
        Payload text =
                cause instanceof Overloaded overloaded
                        ? Payload.of(overloaded.retryAfter().toMillis())
                        : Payload.of(cause.getMessage());
        long code =
                switch (cause.reason()) {
                    case OVERWRITTEN -> OVERWRITTEN_CODE;
                    case NO_LEADER, CLOSED, HALTED -> LEADER_GONE_CODE;
                    default -> 0;
                };
        sender.accept(new Reply(id, outcome, code, text));
    }

    /**
     * Returns the failure in a {@code NOT_DONE} reply, so that its receiver knows whether to retry.
     */
    static NotDone causeOf(ProposalReply reply) {
        NotDone.Reason reason = NotDone.Reason.REFUSED;
        if (reply.index() == OVERWRITTEN_CODE) {
            reason = NotDone.Reason.OVERWRITTEN;
        } else if (reply.index() == LEADER_GONE_CODE) {
            reason = NotDone.Reason.NO_LEADER;
        }
        return new NotDone(reason, reply.result().asString());
    }

    @Override
    public void unknown(OutcomeUnknown cause) {
        sender.accept(new Reply(id, Outcome.UNKNOWN, 0, Payload.of(cause.getMessage())));
    }
}
