package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.applied.SessionCommandFormat;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.spi.StateMachine;
import org.jspecify.annotations.Nullable;

/** Asks the state machine whether a command may enter the log. Thread-safe. */
public final class ProposalValidator {
    private final StateMachine machine;

    public ProposalValidator(StateMachine machine) {
        this.machine = machine;
    }

    /** Returns the failure for an invalid command, or null. */
    public @Nullable NotDone refusal(Payload command) {
        try {
            machine.validateProposal(command);
            return null;
        } catch (Throwable e) {
            // Malformed input can exhaust a decoder's stack or heap. No state has changed, so
            // the host can continue.
            NotDone refusal =
                    new NotDone(
                            NotDone.Reason.REFUSED,
                            "the state machine refused the command ("
                                    + e
                                    + "); nothing was done. "
                                    + "Check that clients and hosts use the same command format");
            refusal.initCause(e);
            return refusal;
        }
    }

    @Nullable NotDone refusal(ForwardProposal proposal) {
        if (proposal.kind() == EntryKind.SESSION_COMMAND) {
            SessionCommand numbered = SessionCommandFormat.decode(proposal.payload());
            return numbered == null ? null : refusal(numbered.command());
        }
        return proposal.kind() == EntryKind.COMMAND ? refusal(proposal.payload()) : null;
    }
}
