package dev.lockstep.raft.message;

import dev.lockstep.raft.model.NodeId;
import java.util.Objects;

/**
 * Tests whether a voter and another member can exchange messages. The leader sends it to the voter,
 * which passes it to the member. The response returns the same way.
 *
 * @param member the node whose replica responds; if that is the receiver, nothing is relayed
 * @param response whether the member has responded
 */
public record ReachProbe(NodeId member, boolean response) implements Message {
    public ReachProbe {
        Objects.requireNonNull(member, "member");
    }

    @Override
    public long term() {
        return 0;
    }
}
