package dev.lockstep.raft.runtime.session;

import dev.lockstep.raft.applied.AppliedState;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.runtime.monitor.ProposalMeter;
import dev.lockstep.raft.runtime.request.Completion;
import dev.lockstep.raft.runtime.request.PendingCall;
import dev.lockstep.raft.runtime.request.ProposalCall;
import dev.lockstep.raft.runtime.request.ResultMapper;
import dev.lockstep.raft.spi.EventLoop;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The operations of a group that its sessions use. Thread-safe unless noted. */
public interface SessionGroup extends PendingCall.Group {
    RaftOptions options();

    /** Returns whether the group has neither closed nor halted on this host. */
    boolean acceptsRequests();

    /** Sets a timer that is cancelled when the group stops. Must be called on the core loop. */
    EventLoop.Cancellation afterUnlessStopped(long delayNanos, Runnable task);

    /** Returns a new request ID. IDs start at a random value to avoid reuse after a restart. */
    long nextId();

    /** Returns a meter for a proposal that starts now, or null if the host has no metrics. */
    @Nullable ProposalMeter meter();

    <T> ProposalCall<T> proposalCall(ResultMapper<T> mapper);

    /**
     * Returns and counts the refusal of a command that is too large or invalid, or returns null.
     */
    @Nullable NotDone refusalOfCommand(Payload command);

    /**
     * Starts a valid, encoded session command and returns null, or returns a refusal and leaves the
     * completion.
     */
    @Nullable NotDone proposeOnce(
            Payload encoded, Completion completion, long stream, long position, long after);

    /** Proposes an entry that takes effect only once, however often it is appended. */
    void proposeInSession(EntryKind kind, Payload payload, Completion completion);

    /** Reads a part of Lockstep's own replicated state, linearizably. */
    CompletableFuture<Stamped> inspect(Function<AppliedState, Payload> part);
}
