package dev.lockstep.raft.core;

import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * This replica's bootstrap settings and the bootstrap record that it holds.
 */
final class FoundingRecord {
    private final List<NodeId> initialNodes;

    /**
     * False if this node lost its state and may already have bootstrapped the group.
     */
    private final boolean mayFound;

    private final List<NodeId> others;

    private @Nullable Founding held;

    FoundingRecord(
            List<NodeId> initialNodes,
            List<NodeId> others,
            @Nullable Founding held,
            boolean mayFound) {
        this.mayFound = mayFound;
        this.others = others;
        this.initialNodes = initialNodes.stream().sorted().toList();
        this.held = held;
    }

    List<NodeId> initialNodes() {
        return initialNodes;
    }

    boolean mayFound() {
        return mayFound;
    }

    /**
     * Returns the hosts known at startup that are not initial voters but may already have the group.
     */
    List<NodeId> others() {
        return others;
    }

    @Nullable Founding held() {
        return held;
    }

    void hold(Founding founding) {
        held = founding;
    }

    void complete() {
        if (held != null) {
            held = held.completed();
        }
    }

    boolean isComplete() {
        return held != null && held.complete();
    }

    /**
     * Returns whether this replica holds the same bootstrap record.
     */
    boolean agreesWith(@Nullable Founding theirs) {
        return held != null && theirs != null && held.sameAs(theirs);
    }

    FoundingState state(boolean answer) {
        // An empty list makes this a plain query: the sender is not taken for an initial voter.
        return new FoundingState(mayFound ? initialNodes : List.of(), held, answer);
    }
}
