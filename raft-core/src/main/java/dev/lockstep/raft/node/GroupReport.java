package dev.lockstep.raft.node;

import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.SnapshotTransfer;
import java.util.AbstractList;
import java.util.List;

/**
 * The status of a replica, its {@linkplain #snapshotTransfers snapshot transfers} and, if it is the
 * leader, the replication progress of its peers.
 *
 * @param status the status of this replica
 * @param peers every other member, and removed members that may not yet know of their removal;
 *     empty unless this replica is the leader
 */
public record GroupReport(GroupStatus status, List<PeerProgress> peers) {
    public GroupReport {
        peers = peers instanceof PeersAndTransfers ? peers : List.copyOf(peers);
    }

    GroupReport(GroupStatus status, List<PeerProgress> peers, List<SnapshotTransfer> transfers) {
        this(status, transfers.isEmpty() ? peers : new PeersAndTransfers(peers, transfers));
    }

    /**
     * Returns the snapshots that this replica is sending or receiving, in any role. A sender may
     * list a transfer for up to ten election timeouts after its last chunk. Transfers are not part
     * of {@link #equals}.
     */
    public List<SnapshotTransfer> snapshotTransfers() {
        return peers instanceof PeersAndTransfers both ? both.transfers : List.of();
    }

    @Override
    public String toString() {
        List<SnapshotTransfer> transfers = snapshotTransfers();
        return "GroupReport[status="
                + status
                + ", peers="
                + peers
                + (transfers.isEmpty() ? "" : ", snapshotTransfers=" + transfers)
                + "]";
    }

    /** Carries the transfers, because another component would break callers' record patterns. */
    private static final class PeersAndTransfers extends AbstractList<PeerProgress> {
        private final List<PeerProgress> peers;
        private final List<SnapshotTransfer> transfers;

        PeersAndTransfers(List<PeerProgress> peers, List<SnapshotTransfer> transfers) {
            this.peers = List.copyOf(peers);
            this.transfers = List.copyOf(transfers);
        }

        @Override
        public PeerProgress get(int index) {
            return peers.get(index);
        }

        @Override
        public int size() {
            return peers.size();
        }
    }
}
