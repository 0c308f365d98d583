package dev.lockstep.raft.core.history;

import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.state.BootstrapState;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.KnownLeader;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import java.util.TreeSet;

/**
 * Announces a replica that is not in the current configuration to all known nodes, periodically, so
 * that the leader can be asked to add it.
 */
public final class NonMemberAnnouncer {
    private final Environment env;
    private final BootstrapState bootstrap;
    private final Outbox outbox;
    private final KnownLeader knownLeader;
    private final Configurations configurations;
    private long checkedChanges;
    private boolean member;
    private long nextNanos;

    public NonMemberAnnouncer(
            Environment env,
            BootstrapState bootstrap,
            Outbox outbox,
            KnownLeader knownLeader,
            Configurations configurations) {
        this.env = env;
        this.bootstrap = bootstrap;
        this.outbox = outbox;
        this.knownLeader = knownLeader;
        this.configurations = configurations;
        this.nextNanos = env.now();
    }

    public boolean isMember() {
        if (configurations.changes() != checkedChanges) {
            checkedChanges = configurations.changes();
            member = configurations.membership().contains(env.self());
        }
        return member;
    }

    /** Returns when the next announcement is due. */
    public long deadlineNanos() {
        return isMember() ? Environment.NO_DEADLINE : nextNanos;
    }

    public void expedite() {
        nextNanos = env.now();
    }

    public void announce() {
        nextNanos = env.now() + env.electionTimeoutNanos();
        TreeSet<NodeId> nodes = new TreeSet<>(bootstrap.initialNodes());
        for (ReplicaId replica : configurations.membership().replicas()) {
            nodes.add(replica.node());
        }
        ReplicaId leader = knownLeader.replica();
        if (leader != null) {
            // A replica that lost its log still receives heartbeats, but may not know the members
            // added since bootstrap, including the leader.
            nodes.add(leader.node());
        }
        nodes.remove(env.self().node());
        for (NodeId node : nodes) {
            outbox.sendDurably(Outbox.anyOn(node), bootstrap.state(true));
        }
    }
}
