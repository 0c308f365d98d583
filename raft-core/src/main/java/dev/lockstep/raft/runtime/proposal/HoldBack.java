package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.model.HeldBack;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import java.util.List;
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

    /** The members that advertise the same schemas, so that one can answer for all. */
    record Release(List<String> schemas, List<ReplicaId> members) {}

    /** Returns the releases whose code may refuse a command that fits their description. */
    List<Release> otherReleases();

    /** Returns whether the group keeps its quorum if these members halt. */
    boolean hasQuorumWithout(List<ReplicaId> absent);

    /** Decodes another host's command with this host's code, and throws to hold it back. */
    void decode(Payload command);

    /** Returns the host that this object belongs to. */
    NodeId self();

    /** Returns the failure for a reason such as "n2 cannot decode it". */
    static HeldBack because(String reason) {
        return new HeldBack(
                "the command is held back, because "
                        + reason
                        + "; nothing was done. Propose it again once every member runs a release"
                        + " that supports it. A member that is down can hold it back until it is"
                        + " upgraded or removed");
    }
}
