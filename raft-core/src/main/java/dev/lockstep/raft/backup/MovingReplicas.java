package dev.lockstep.raft.backup;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.ClusterGroups;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.util.List;
import java.util.Set;

/**
 * Recognizes the replicas that are arriving at a host or have left it. They cannot supply a backup,
 * and the host's set is complete without them, as it is before they arrive and after they are
 * deleted. The set names them as other hosts' groups, so a restore demands them from another set.
 *
 * <p>A group that may be lost is not moving: its failures keep the sets that have it from expiring.
 */
final class MovingReplicas {
    private final RaftHost host;
    private final ClusterGroups cluster;
    private final Set<GroupId> savedBefore;

    /**
     * @param savedBefore the groups in this host's last good set
     */
    MovingReplicas(RaftHost host, ClusterGroups cluster, Set<GroupId> savedBefore) {
        this.host = host;
        this.cluster = cluster;
        this.savedBefore = savedBefore;
    }

    boolean includes(GroupId id) {
        if (otherHosts(id).isEmpty()) {
            return false;
        }
        RaftGroup group = host.group(id.name());
        if (group == null) {
            return host.unopened().stream().noneMatch(replica -> replica.group().equals(id));
        }
        return group.isRemoved() || isMoving(group);
    }

    List<NodeId> otherHosts(GroupId id) {
        return cluster.hosts().getOrDefault(id, List.of()).stream()
                .filter(node -> !node.equals(host.identity().node()))
                .toList();
    }

    private boolean isMoving(RaftGroup group) {
        GroupStatus status = group.status();
        Configuration known = status.configuration();
        ReplicaId self = group.localReplica().orElse(null);
        if (known == null || self == null || status.role() == Role.HALTED) {
            return false;
        }
        Membership members = known.membership();
        boolean isNew = !savedBefore.contains(group.id()) && !group.hasBeenReady();
        if (status.leader() == null) { // a replica hears of no leader until it is added
            return isNew && status.lastIndex() == 0 && !members.contains(self);
        }
        return !members.contains(self) || (isNew && !members.isVoter(self));
    }
}
