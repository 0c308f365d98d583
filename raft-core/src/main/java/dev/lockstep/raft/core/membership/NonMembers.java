package dev.lockstep.raft.core.membership;

import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The replicas that announced themselves as non-members. A membership change names a node, and this
 * class supplies its incarnation. A recorded replica may have become a member since.
 */
public final class NonMembers {
    private Map<NodeId, Heard> heard = Collections.emptyMap();

    /** When each node last reported another history of the group. */
    private Map<NodeId, Long> rivals = Collections.emptyMap();

    private record Heard(ReplicaId replica, long heardNanos) {}

    public void heard(ReplicaId replica, long nowNanos) {
        if (heard.isEmpty()) {
            heard = new TreeMap<>(); // allocated on use, to keep idle groups small
        }
        heard.put(replica.node(), new Heard(replica, nowNanos));
    }

    public void heardRival(NodeId node, long nowNanos) {
        if (rivals.isEmpty()) {
            rivals = new TreeMap<>();
        }
        rivals.put(node, nowNanos);
    }

    /** Returns whether the node has reported another history since that time. */
    boolean isRival(NodeId node, long sinceNanos) {
        Long heardNanos = rivals.get(node);
        return heardNanos != null && heardNanos >= sinceNanos;
    }

    /**
     * Returns the non-member last heard from on the node, or null. Its directory, and so its
     * incarnation, may have changed since.
     */
    public @Nullable ReplicaId on(NodeId node, Membership membership) {
        Heard last = heard.get(node);
        return last == null || membership.contains(last.replica) ? null : last.replica;
    }

    /** Returns the non-member heard from on the node since the given time, or null. */
    public @Nullable ReplicaId on(NodeId node, Membership membership, long sinceNanos) {
        Heard last = heard.get(node);
        return last == null || last.heardNanos < sinceNanos ? null : on(node, membership);
    }
}
