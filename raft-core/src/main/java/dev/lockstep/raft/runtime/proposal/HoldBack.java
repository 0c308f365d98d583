package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import org.jspecify.annotations.Nullable;

/** Keeps a command out of a group's log while a member cannot decode it. Thread-safe. */
public interface HoldBack {
    /** Returns whether a command that comes from this host needs a check. This is a cheap test. */
    boolean checks(NodeId proposer);

    /** Returns the failure for a command that a member cannot decode, or null. */
    @Nullable NotDone refusal(NodeId proposer, Payload command);

    /**
     * Returns the failure for a command that another member can decode but this host cannot, or
     * null.
     */
    @Nullable NotDone refusalOfUndecodable(Payload command);

    /** Returns the host that this object belongs to. */
    NodeId self();
}
