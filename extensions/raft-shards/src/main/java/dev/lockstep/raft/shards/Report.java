package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NodeId;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A shard's committed configuration as its leader saw it, and the progress of its move.
 *
 * @param index the index of the configuration
 * @param leader null if the reporter has stopped leading and knows no successor
 * @param version the layout to which the reason refers
 * @param reason null if the shard conforms to that layout
 */
record Report(
        int shard,
        UUID history,
        long term,
        long index,
        @Nullable NodeId leader,
        List<NodeId> voters,
        List<NodeId> learners,
        long version,
        ShardStatus.@Nullable Reason reason,
        String detail) {
    boolean lists(NodeId node) {
        return voters.contains(node) || learners.contains(node);
    }

    /**
     * Returns whether this report replaces another. Positions of different histories cannot be
     * compared, so the latest report counts then.
     */
    boolean supersedes(@Nullable Report other) {
        return other == null
                || !history.equals(other.history)
                || (term >= other.term && index >= other.index);
    }

    boolean conformsTo(Layout layout) {
        return version == layout.version() && reason == null;
    }

    Report withoutLeader() {
        return new Report(
                shard, history, term, index, null, voters, learners, version, reason, detail);
    }
}
