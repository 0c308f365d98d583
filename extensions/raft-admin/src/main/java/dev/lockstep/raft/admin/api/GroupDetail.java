package dev.lockstep.raft.admin.api;

import java.util.List;

/**
 * A group with its replication progress.
 *
 * @param status the leader's view, or another replica's if the leader cannot be asked
 * @param peers the other members; empty unless {@code status} is the leader's
 * @param snapshotTransfers the snapshots that this replica is sending or receiving
 */
public record GroupDetail(
        GroupInfo status, List<PeerInfo> peers, List<TransferInfo> snapshotTransfers) {}
