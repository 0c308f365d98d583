package dev.lockstep.raft.coordination.client.member;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.request.Reachability;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Explains why a local replica commits nothing. */
public record ReplicaReachability(RaftGroup replica, @Nullable RaftHost host)
        implements Reachability {
    @Override
    public @Nullable Problem problem() {
        GroupStatus status = replica.status();
        Fault fault = status.fault() != null ? status.fault() : status.diskFull();
        Configuration configuration = status.configuration();
        if (fault != null) {
            return new Problem(fault.toString(), false);
        }
        if (configuration == null) {
            return new Problem(
                    "this replica has no leader, and still waits for other hosts to bootstrap the group or to add it",
                    false);
        }
        if (host != null) {
            List<NodeId> connected = host.status().connectedPeers();
            List<ReplicaId> voters = configuration.membership().voters();
            List<NodeId> missing =
                    voters.stream()
                            .map(ReplicaId::node)
                            .filter(
                                    node ->
                                            !node.equals(status.node())
                                                    && !connected.contains(node))
                            .toList();
            if (2 * missing.size() >= voters.size()) {
                return new Problem(
                        "this host reaches no quorum, because it is not connected to " + missing,
                        false);
            }
        }
        return status.leader() == null ? new Problem("this replica knows no leader", true) : null;
    }
}
