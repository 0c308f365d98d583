package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.applied.SessionCommandFormat;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.QuotaUse;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.runtime.options.CommandSizeLimit;
import dev.lockstep.raft.runtime.request.UntrustedInput;
import dev.lockstep.raft.spi.StateMachine;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Asks the state machine whether a command may enter the log. Thread-safe. */
public final class ProposalValidator {
    private static final int MAX_ESSENTIAL_BYTES = 1024;

    private final StateMachine machine;

    /** Null if the state machine has no command schema. */
    private final @Nullable HoldBack holdBack;

    private volatile MemberReleases releases = MemberReleases.UNKNOWN;
    private volatile CommandSizeLimit sizeLimit = commandBytes -> null;

    public ProposalValidator(StateMachine machine, @Nullable HoldBack holdBack) {
        this.machine = machine;
        this.holdBack = holdBack;
    }

    /** Sets the limit of the group's members. Until then, no command is too large. */
    public void limitSize(CommandSizeLimit limit) {
        sizeLimit = limit;
    }

    /** Sets the source of the members' releases. Called before the replica opens. */
    public void follow(MemberReleases known) {
        releases = known;
    }

    /** Returns the failure for a command that is too large, invalid or held back, or null. */
    public @Nullable NotDone refusal(Payload command, RaftOptions options) {
        NotDone tooLarge = aboveLimit(command, options);
        return tooLarge == null ? refusal(command) : tooLarge;
    }

    /** Returns the failure for a command that the state machine has scheduled, or null. */
    public @Nullable NotDone refusalOfScheduled(
            Payload command, RaftOptions options, TimerValidation validation) {
        try {
            validation.run(machine, command);
        } catch (Throwable e) {
            return refusalFor(e);
        }
        NotDone tooLarge = aboveLimit(command, options);
        return tooLarge == null ? heldBack(EntryKind.COMMAND, command) : tooLarge;
    }

    /** Returns the failure for a command or query above {@code maxPayloadBytes}, or null. */
    public static @Nullable NotDone aboveLimit(Payload payload, RaftOptions options) {
        if (payload.size() <= options.maxPayloadBytes()) {
            return null;
        }
        return new NotDone(
                NotDone.Reason.TOO_LARGE,
                "the payload of "
                        + payload.size()
                        + " bytes exceeds the limit of "
                        + options.maxPayloadBytes()
                        + " bytes (max-payload-bytes); nothing was done");
    }

    /** Returns the failure for a command that is invalid or held back, or null. */
    private @Nullable NotDone refusal(Payload command) {
        try {
            UntrustedInput.validate(() -> machine.validateProposal(command));
        } catch (Throwable e) {
            NotDone early = e instanceof NotDone ? null : ofAnotherRelease(command);
            return early == null ? refusalFor(e) : early;
        }
        return heldBack(EntryKind.COMMAND, command);
    }

    private @Nullable NotDone ofAnotherRelease(Payload command) {
        try {
            return holdBack == null ? null : holdBack.refusalOfUndecodable(command);
        } catch (Throwable e) {
            return null; // the command is malformed; as in refusalFor, no state has changed
        }
    }

    /** Returns the failure for a proposal of this host that a member cannot take, or null. */
    @Nullable NotDone heldBack(EntryKind kind, Payload payload) {
        return holdBack == null
                ? tooLarge(kind, payload)
                : heldBack(holdBack.self(), kind, payload);
    }

    private @Nullable NotDone heldBack(NodeId proposer, EntryKind kind, Payload payload) {
        NotDone tooLarge = tooLarge(kind, payload);
        if (tooLarge != null || holdBack == null || !holdBack.checks(proposer)) {
            return tooLarge;
        }
        Payload command = commandIn(kind, payload);
        try {
            return command == null ? null : holdBack.refusal(proposer, command);
        } catch (Throwable e) {
            return refusalFor(e);
        }
    }

    private @Nullable NotDone tooLarge(EntryKind kind, Payload payload) {
        Payload command =
                payload.size() > CommandSizeLimit.ALWAYS_ALLOWED_BYTES
                        ? commandIn(kind, payload)
                        : null;
        return command == null || command.size() <= CommandSizeLimit.ALWAYS_ALLOWED_BYTES
                ? null
                : sizeLimit.check(command.size());
    }

    private NotDone refusalFor(Throwable e) {
        if (e instanceof NotDone explained
                && (explained.reason() == NotDone.Reason.REFUSED
                        || explained.reason() == NotDone.Reason.BEHIND)) {
            return explained;
        }
        // Malformed input can exhaust a decoder's stack or heap. No state has changed, so
        // the host can continue.
        NotDone refusal =
                new NotDone(
                        NotDone.Reason.REFUSED,
                        "the state machine"
                                + (holdBack == null ? "" : " on " + holdBack.self())
                                + " refused the command ("
                                + e
                                + "); nothing was done. "
                                + "Check that clients and hosts use the same command format;"
                                + " during a deploy, this host may still run the old release");
        refusal.initCause(e);
        return refusal;
    }

    /** Returns whether a proposal may use the allowance for keep-alives. */
    public boolean isEssential(EntryKind kind, Payload payload) {
        if (kind == EntryKind.SESSION || kind == EntryKind.SESSION_QUOTA) {
            return true;
        }
        Payload command;
        if (kind == EntryKind.SESSION_COMMAND) {
            // The check of the size avoids decoding a large command.
            SessionCommand numbered =
                    payload.size() > 2 * MAX_ESSENTIAL_BYTES
                            ? null
                            : SessionCommandFormat.decode(payload);
            if (numbered == null) {
                return false;
            }
            command = numbered.command();
        } else {
            command = payload;
        }
        try {
            return command.size() <= MAX_ESSENTIAL_BYTES
                    && UntrustedInput.decode(() -> machine.isEssential(command));
        } catch (Throwable e) {
            return false; // as in refusal, no state has changed
        }
    }

    /**
     * Returns the failure for a forwarded proposal, or null. A witness has no state machine. Other
     * senders have validated the command, but may not know every member's schema yet.
     */
    @Nullable NotDone refusal(ReplicaId from, ForwardProposal proposal) {
        if (!from.isWitness()) {
            return heldBack(from.node(), proposal.kind(), proposal.payload());
        }
        Payload command = commandIn(proposal.kind(), proposal.payload());
        return command == null ? null : refusal(command);
    }

    public @Nullable HoldBack holdBack() {
        return holdBack;
    }

    static @Nullable Payload commandIn(EntryKind kind, Payload payload) {
        if (kind == EntryKind.SESSION_COMMAND) {
            SessionCommand numbered = SessionCommandFormat.decode(payload);
            return numbered == null ? null : numbered.command();
        }
        return kind == EntryKind.COMMAND ? payload : null;
    }

    public MemberReleases releases() {
        return releases;
    }

    public StateMachine machine() {
        return machine;
    }

    /** Returns the quotas that the state machine checks proposals against. */
    public Map<String, QuotaUse> quotas() {
        try {
            return Map.copyOf(machine.quotas());
        } catch (RuntimeException e) {
            return Map.of();
        }
    }
}
