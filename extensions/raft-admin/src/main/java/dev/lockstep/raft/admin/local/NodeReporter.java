package dev.lockstep.raft.admin.local;

import dev.lockstep.raft.admin.api.FaultInfo;
import dev.lockstep.raft.admin.api.GroupInfo;
import dev.lockstep.raft.admin.api.NodeInfo;
import dev.lockstep.raft.admin.api.TransferInfo;
import dev.lockstep.raft.admin.cluster.NodeReport;
import dev.lockstep.raft.admin.cluster.ReplicaState;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.RecentError;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.SnapshotTransfer;
import dev.lockstep.raft.node.GroupReport;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.HostHealth;
import dev.lockstep.raft.node.HostStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.HostIdentity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Builds this node's report. It sends no Raft message, so quiescent groups stay quiescent. */
public final class NodeReporter {
    static final int MAX_LISTED = 50;
    private static final long REPORT_TIMEOUT_MILLIS = 1000;
    private static final long MAX_UNAPPLIED = 10_000;
    private static final long RESPONSIVE_SILENCE_NANOS = Duration.ofMillis(500).toNanos();
    private static final long RESPONSIVE_STALL_MILLIS = 50;

    private final RaftHost host;
    private final ActivityRecorder recorder;
    private final Supplier<List<HostFinding>> findings;
    private final Executor executor;

    public NodeReporter(
            RaftHost host,
            ActivityRecorder recorder,
            Supplier<List<HostFinding>> findings,
            Executor executor) {
        this.host = host;
        this.recorder = recorder;
        this.findings = findings;
        this.executor = executor;
    }

    /**
     * Returns a group's report, or only its status if the replica is closed or does not respond.
     */
    public static CompletableFuture<GroupReport> reportOrStatus(RaftGroup group) {
        return group.report()
                .copy()
                .orTimeout(REPORT_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .exceptionally(failure -> new GroupReport(group.status(), List.of()));
    }

    /** Returns the report. A replica that is closing or does not respond in time is unhealthy. */
    public CompletableFuture<NodeReport> report() {
        // A pending group has no quorum to lose, so it stays out of the verdicts.
        List<RaftGroup> groups =
                host.groups().stream().filter(group -> !group.isPending()).toList();
        Map<String, GroupReport> responses = new ConcurrentHashMap<>();
        return CompletableFuture.allOf(
                        groups.stream()
                                .map(
                                        group ->
                                                loadedReport(group)
                                                        .thenAccept(
                                                                report ->
                                                                        responses.put(
                                                                                group.id().name(),
                                                                                report)))
                                .toArray(CompletableFuture<?>[]::new))
                .orTimeout(REPORT_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .handleAsync((unused, failure) -> assemble(groups, responses), executor);
    }

    /**
     * A request that waited for the replica to load is answered before the stored configuration is
     * published. The replica would then look empty, so it is asked once more.
     */
    private static CompletableFuture<GroupReport> loadedReport(RaftGroup group) {
        return group.report()
                .thenCompose(
                        first ->
                                first.status().configuration() == null
                                        ? group.report()
                                        : CompletableFuture.completedFuture(first));
    }

    private NodeReport assemble(List<RaftGroup> groups, Map<String, GroupReport> responses) {
        Map<String, GroupReport> reports = new TreeMap<>();
        Set<String> working = new HashSet<>();
        Set<String> starting = new HashSet<>();
        for (RaftGroup group : groups) {
            String name = group.id().name();
            GroupReport report = responses.get(name);
            reports.put(name, report == null ? new GroupReport(group.status(), List.of()) : report);
            if (report != null && isWorkingVoter(report.status())) {
                working.add(name);
                if (!group.hasBeenReady()) {
                    starting.add(name);
                }
            }
        }
        // The check does not say which group is stuck or still replaying, so it counts against all.
        boolean ready =
                host.health(MAX_UNAPPLIED, working::contains).notReady().stream()
                        .allMatch(HostHealth.DRAINING::equals); // a drained host still votes
        Map<ReplicaState, List<String>> byState = new LinkedHashMap<>();
        Map<String, Long> lag = new TreeMap<>();
        Set<String> lagUnknown = new TreeSet<>();
        reports.forEach(
                (name, report) -> {
                    byState.computeIfAbsent(
                                    state(
                                            report,
                                            ready && working.contains(name),
                                            starting.contains(name)),
                                    unused -> new ArrayList<>())
                            .add(name);
                    Configuration configuration = report.status().configuration();
                    for (PeerProgress peer : report.peers()) {
                        if (configuration != null
                                && configuration.membership().contains(peer.replica())) {
                            String node = peer.replica().node().toString();
                            lag.merge(node, peer.lagEntries(), Math::max);
                            if (peer.isLagUnknown()) {
                                lagUnknown.add(node);
                            }
                        }
                    }
                });
        List<NodeReport.Replicas> replicas = new ArrayList<>();
        byState.forEach((state, names) -> replicas.add(new NodeReport.Replicas(state, names)));
        Map<String, String> histories = new TreeMap<>();
        Set<String> removed = new TreeSet<>();
        for (RaftGroup group : groups) {
            group.formerMembers().forEach(node -> removed.add(node.toString()));
            group.history()
                    .ifPresent(history -> histories.put(group.id().name(), history.toString()));
        }
        // In this order, so that a group that is opened meanwhile is in one of the two.
        List<String> closed =
                host.unopened().stream().map(stored -> stored.group().name()).toList();
        Set<String> opening = new TreeSet<>();
        host.groups().stream()
                .filter(group -> !group.isPending() && !responses.containsKey(group.id().name()))
                .forEach(group -> opening.add(group.id().name()));
        return new NodeReport(
                info(reports),
                replicas,
                lag,
                closed,
                histories,
                removed,
                lagUnknown,
                opening,
                null);
    }

    private static boolean isWorkingVoter(GroupStatus status) {
        Configuration configuration = status.configuration();
        if (configuration == null
                || status.fault() != null
                || status.diskFull() != null
                || status.leader() == null) {
            return false;
        }
        ReplicaId self = configuration.membership().on(status.node());
        return self != null
                && configuration.membership().isVoter(self)
                && (status.role() == Role.LEADER || status.role() == Role.FOLLOWER);
    }

    static ReplicaState state(GroupReport report, boolean healthy, boolean isStarting) {
        GroupStatus status = report.status();
        Configuration configuration = status.configuration();
        Fault fault = status.fault();
        return new ReplicaState(
                status.term(),
                Descriptions.leader(status),
                healthy,
                configuration == null
                        ? null
                        : Descriptions.members(
                                new Configuration(
                                        0, configuration.membership(), configuration.committed())),
                status.runsOnWitness(),
                members(report, Descriptions::isCaughtUp),
                members(report, NodeReporter::isResponsive),
                fault != null && fault.code() == Fault.Code.STATE_MACHINE_FAILED,
                isStarting || (fault != null && fault.code() == Fault.Code.STATE_DIVERGED));
    }

    private static boolean isResponsive(PeerProgress peer) {
        return Descriptions.isCaughtUp(peer)
                && peer.silentNanos() < RESPONSIVE_SILENCE_NANOS
                && peer.stalledMillis() < RESPONSIVE_STALL_MILLIS;
    }

    /** Returns the nodes whose members all pass. A node has two while a wiped voter is replaced. */
    private static Set<String> members(GroupReport report, Predicate<PeerProgress> test) {
        Configuration configuration = report.status().configuration();
        if (configuration == null || report.peers().isEmpty()) {
            return Set.of();
        }
        List<ReplicaId> passing =
                report.peers().stream().filter(test).map(PeerProgress::replica).toList();
        Set<String> passed = new TreeSet<>();
        Set<String> failed = new TreeSet<>();
        for (ReplicaId member : configuration.membership().replicas()) {
            (passing.contains(member) ? passed : failed).add(member.node().toString());
        }
        passed.removeAll(failed);
        return passed;
    }

    private NodeInfo info(Map<String, GroupReport> reports) {
        HostStatus status = host.status();
        HostHealth health = host.health();
        HostIdentity identity = status.identity();
        List<TransferInfo> downloads = new ArrayList<>();
        GroupInfo only = null;
        for (Map.Entry<String, GroupReport> group : reports.entrySet()) {
            for (SnapshotTransfer transfer : group.getValue().snapshotTransfers()) {
                if (transfer.to().equals(identity.node()) && downloads.size() < MAX_LISTED) {
                    downloads.add(Descriptions.transfer(group.getKey(), transfer));
                }
            }
            if (reports.size() == 1) {
                only = Descriptions.group(group.getKey(), group.getValue().status());
            }
        }
        return new NodeInfo(
                identity.cluster().toString(),
                identity.node().toString(),
                identity.boot(),
                health.isLive(),
                health.isReady(),
                problems(health),
                host.isDraining(),
                status.disk().name(),
                status.groups(),
                status.led(),
                status.stopped(),
                only,
                status.connectedPeers().stream().map(NodeId::toString).toList(),
                recorder.activity(),
                faults(status, reports),
                downloads,
                recorder.elections(),
                Descriptions.memory(status.memory()),
                health.pending().stream().limit(MAX_LISTED).toList(),
                RaftHost.libraryVersion(),
                findings.get());
    }

    private static List<String> problems(HostHealth health) {
        return Stream.concat(health.notLive().stream(), health.notReady().stream())
                .distinct()
                .toList();
    }

    /** Lists each active code once, because thousands of groups may have the same fault. */
    private static List<FaultInfo> faults(HostStatus status, Map<String, GroupReport> reports) {
        Map<String, FaultInfo> active = new TreeMap<>();
        reports.forEach(
                (name, report) -> {
                    Fault fault = report.status().fault();
                    if (fault != null) {
                        active.merge(
                                fault.code().name(),
                                Descriptions.activeFault(fault, name, 1),
                                (first, next) ->
                                        Descriptions.activeFault(
                                                new Fault(fault.code(), first.message()),
                                                first.group(),
                                                first.times() + 1));
                    }
                });
        Fault disk = status.diskFault();
        if (disk != null) {
            active.put(disk.code().name(), Descriptions.activeFault(disk, null, status.groups()));
        }
        Stream<FaultInfo> past =
                status.lastErrors().stream()
                        .filter(error -> !active.containsKey(error.code()))
                        .sorted(Comparator.comparingLong(RecentError::atMillis).reversed())
                        .map(Descriptions::pastFault);
        return Stream.concat(active.values().stream(), past).limit(MAX_LISTED).toList();
    }
}
