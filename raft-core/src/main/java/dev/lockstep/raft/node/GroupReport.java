package dev.lockstep.raft.node;

import dev.lockstep.raft.model.PeerProgress;
import java.util.List;

/**
 * The status of a replica and, if it is the leader, the replication progress of its peers.
 *
 * @param status the status of this replica
 * @param peers every other member, and removed members that may not yet know of their removal;
 *     empty unless this replica is the leader
 */
public record GroupReport(GroupStatus status, List<PeerProgress> peers) {
    public GroupReport {
        peers = List.copyOf(peers);
    }
}
