package dev.lockstep.raft.admin.local;

import dev.lockstep.raft.admin.api.FaultInfo;
import dev.lockstep.raft.admin.api.GroupDetail;
import dev.lockstep.raft.admin.api.GroupInfo;
import dev.lockstep.raft.admin.api.Members;
import dev.lockstep.raft.admin.api.MemoryInfo;
import dev.lockstep.raft.admin.api.PeerInfo;
import dev.lockstep.raft.admin.api.QuotaInfo;
import dev.lockstep.raft.admin.api.TransferInfo;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.RecentError;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotTransfer;
import dev.lockstep.raft.node.GroupReport;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.MemoryStatus;
import dev.lockstep.raft.runtime.health.ShardRemedies;
import dev.lockstep.raft.spi.Clock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts the host's status types to the API's. */
public final class Descriptions {
    private static final long MAX_DELAY_MILLIS = 1000;
    private static final long MAX_UNCACHED_LAG_ENTRIES = 100;

    private Descriptions() {}

    /** Describes a replica. */
    public static GroupInfo group(String name, GroupStatus status) {
        Configuration configuration = status.configuration();
        Fault fault = status.fault() == null ? status.diskFull() : status.fault();
        return new GroupInfo(
                name,
                status.node().toString(),
                status.role().name(),
                status.term(),
                leader(status),
                status.lastIndex(),
                status.commit(),
                status.applied(),
                status.snapshot(),
                configuration == null ? null : members(configuration),
                fault == null ? null : activeFault(fault, name, 1));
    }

    /** Describes a configuration. */
    public static Members members(Configuration configuration) {
        Membership members = configuration.membership();
        return new Members(
                configuration.index(),
                configuration.committed(),
                names(members.voters()),
                names(members.outgoing()),
                names(members.learners()),
                names(members.joining()),
                names(members.replicas().stream().filter(ReplicaId::isWitness).toList()));
    }

    /** Describes a replica and its peers, without those that have been removed. */
    public static GroupDetail detail(String name, GroupReport report) {
        Configuration configuration = report.status().configuration();
        return new GroupDetail(
                group(name, report.status()),
                report.peers().stream()
                        .filter(
                                peer ->
                                        configuration != null
                                                && configuration
                                                        .membership()
                                                        .contains(peer.replica()))
                        .map(peer -> peer(peer, report.snapshotTransfers()))
                        .toList(),
                report.snapshotTransfers().stream()
                        .map(transfer -> transfer(name, transfer))
                        .toList());
    }

    static PeerInfo peer(PeerProgress peer, List<SnapshotTransfer> transfers) {
        NodeId node = peer.replica().node();
        double progress =
                peer.stage() == PeerProgress.Stage.SNAPSHOT
                        ? transfers.stream()
                                .filter(transfer -> transfer.to().equals(node))
                                .mapToDouble(
                                        transfer ->
                                                fraction(
                                                        transfer.transferredBytes(),
                                                        transfer.totalBytes()))
                                .min()
                                .orElse(0)
                        : fraction(peer.match(), peer.match() + peer.lagEntries());
        return new PeerInfo(
                node.toString(),
                peer.voter(),
                peer.reachable(),
                peer.stage().name(),
                peer.match(),
                peer.lagEntries(),
                peer.lagMillis(),
                isCaughtUp(peer) && !peer.isLagUnknown(),
                progress,
                peer.isLagUnknown());
    }

    static boolean isCaughtUp(PeerProgress peer) {
        // Once entries have left the cache, lagMillis is only a lower bound.
        boolean keepsUp =
                peer.stage() == PeerProgress.Stage.REPLICATING
                        && peer.lagMillis() < MAX_DELAY_MILLIS
                        && (peer.lagBytes() != PeerProgress.UNKNOWN
                                || peer.lagEntries() <= MAX_UNCACHED_LAG_ENTRIES);
        return peer.reachable()
                && peer.match() > 0
                && peer.stalledMillis() < MAX_DELAY_MILLIS
                && (peer.lagEntries() == 0 || keepsUp);
    }

    static TransferInfo transfer(String group, SnapshotTransfer transfer) {
        return new TransferInfo(
                group,
                transfer.from().toString(),
                transfer.to().toString(),
                transfer.index(),
                transfer.transferredBytes(),
                transfer.totalBytes());
    }

    static FaultInfo activeFault(Fault fault, @Nullable String group, int groups) {
        return new FaultInfo(
                fault.code().name(),
                group,
                fault.message(),
                ShardRemedies.ofFault(fault.code().name(), group),
                true,
                Clock.SYSTEM.wallMillis(),
                groups);
    }

    static MemoryInfo memory(MemoryStatus memory) {
        Map<String, Long> byUse = new LinkedHashMap<>();
        memory.bytesByUse()
                .forEach((use, bytes) -> byUse.put(use.name().toLowerCase(Locale.ROOT), bytes));
        return new MemoryInfo(
                memory.limitBytes(),
                memory.usedBytes(),
                byUse,
                memory.quotas().stream()
                        .map(
                                quota ->
                                        new QuotaInfo(
                                                quota.group(),
                                                quota.name(),
                                                quota.usedBytes(),
                                                quota.limitBytes()))
                        .toList());
    }

    static FaultInfo pastFault(RecentError error) {
        GroupId group = error.group();
        return new FaultInfo(
                error.code(),
                group == null ? null : group.name(),
                error.message(),
                ShardRemedies.ofFault(error.code(), group == null ? null : group.name()),
                false,
                error.atMillis(),
                error.times());
    }

    static @Nullable String leader(GroupStatus status) {
        NodeId leader = status.leader();
        return leader == null ? null : leader.toString();
    }

    private static double fraction(long part, long whole) {
        return (double) part / Math.max(1, whole);
    }

    private static List<String> names(List<ReplicaId> replicas) {
        return replicas.stream().map(replica -> replica.node().toString()).toList();
    }
}
