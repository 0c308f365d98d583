package dev.lockstep.raft.message;

import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reports the sender's bootstrap state. Initial voters exchange this message until each knows that
 * all hold the same record. Later it informs non-members that the group exists.
 *
 * @param initialNodes the initial voters configured on the sender, sorted
 * @param founding the sender's durable bootstrap record, or {@code null} if it has none
 * @param answer whether this message is a reply, which needs no reply itself
 * @param serving the nodes of the sender's current members if it knows a leader, otherwise empty.
 *     It is {@code null} unless the record is complete, and from versions that lack the field
 */
public record FoundingState(
        List<NodeId> initialNodes,
        @Nullable Founding founding,
        boolean answer,
        @Nullable List<NodeId> serving)
        implements Message {
    public FoundingState {
        initialNodes = initialNodes.stream().sorted().toList();
        serving = serving == null ? null : List.copyOf(serving);
    }

    /** Creates a message that does not say whether the sender's group is serving. */
    public FoundingState(List<NodeId> initialNodes, @Nullable Founding founding, boolean answer) {
        this(initialNodes, founding, answer, null);
    }

    @Override
    public long term() {
        return 0;
    }
}
