package dev.lockstep.raft.runtime.session;

import dev.lockstep.raft.applied.AppliedState;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.runtime.request.ProposalCall;
import dev.lockstep.raft.runtime.request.ResultMapper;
import dev.lockstep.raft.runtime.turn.GroupContext;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The operations of a group that its sessions use. Thread-safe. */
public interface SessionGroup {
    GroupContext context();

    /** Returns the call for a proposal that starts now. */
    default <T> ProposalCall<T> newCall(ResultMapper<T> mapper) {
        return new ProposalCall<>(context(), mapper);
    }

    /**
     * Returns and counts the refusal of a command that is too large or invalid, or returns null.
     */
    @Nullable NotDone refusalOfCommand(Payload command);

    /**
     * Starts a valid, encoded session command and returns null, or returns a refusal and leaves the
     * call.
     */
    @Nullable NotDone proposeOnce(
            Payload encoded, ProposalCall<?> call, long stream, long position, long after);

    /** Proposes an entry that takes effect only once, however often it is appended. */
    void proposeInSession(EntryKind kind, Payload payload, ProposalCall<?> call);

    /** Reads a part of Lockstep's own replicated state, linearizably. */
    CompletableFuture<Stamped> inspect(Function<AppliedState, Payload> part);
}
