package dev.lockstep.raft.core;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import java.util.TreeSet;

/**
 * Announces a replica that is not in the current configuration to all known nodes, periodically, so that the leader can be asked to add it.
 */
final class Presence {
    private final RaftCore core;
    private long judged;
    private boolean member;
    private long nextNanos;

    Presence(RaftCore core) {
        this.core = core;
        this.nextNanos = core.now();
    }

    boolean isMember() {
        if (core.configurations.changes() != judged) {
            judged = core.configurations.changes();
            member = core.membership().contains(core.self);
        }
        return member;
    }

    /**
     * Returns when the next announcement is due.
     */
    long deadlineNanos() {
        return isMember() ? RaftCore.NO_DEADLINE : nextNanos;
    }

    void hurry() {
        nextNanos = core.now();
    }

    void tell() {
        nextNanos = core.now() + core.options.electionTimeout().toNanos();
        TreeSet<NodeId> nodes = new TreeSet<>(core.founding.initialNodes());
        for (ReplicaId replica : core.membership().replicas()) {
            nodes.add(replica.node());
        }
        ReplicaId leader = core.leader();
        if (leader != null) {
            // A replica that lost its log still receives heartbeats, but may not know the members
            // added since bootstrap, including the leader.
            nodes.add(leader.node());
        }
        nodes.remove(core.self.node());
        for (NodeId node : nodes) {
            core.outbox.sendDurably(FoundingRole.anyOn(node), core.founding.state(true));
        }
    }
}
