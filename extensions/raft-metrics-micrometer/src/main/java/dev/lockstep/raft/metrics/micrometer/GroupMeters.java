package dev.lockstep.raft.metrics.micrometer;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupReport;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Timer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The meters of one group, or of all groups if group tags are disabled. */
final class GroupMeters {
    final Registered registered;
    final Timer commit;
    final Timer applyWait;
    final Timer apply;
    final DistributionSummary applied;
    final Timer completion;
    final Timer proposal;
    final Counter unknown;
    final Counter elections;
    final Counter wonHere;
    final Counter wonElsewhere;
    final Counter snapshotsTaken;
    final Counter snapshotsFailed;
    final Counter snapshotsInstalled;
    final LockMeters locks;
    private final Map<NodeId, Peer> peers = new ConcurrentHashMap<>();
    private final Map<String, Counter> refused = new ConcurrentHashMap<>();

    /** Null until the members are known, and if the meters are shared by all groups. */
    private volatile @Nullable Set<NodeId> members;

    /** The meters for replication to one peer. */
    static final class Peer {
        final Timer acknowledgement;
        final Counter entries;
        final Counter bytes;
        final Counter snapshotBytes;

        Peer(Registered registered, String peer) {
            acknowledgement =
                    registered.timer(
                            "lockstep.ack",
                            "Time from sending entries until the follower "
                                    + "acknowledges them as durable",
                            "peer",
                            peer);
            entries = registered.counter("lockstep.sent.entries", "Entries sent", "peer", peer);
            bytes = registered.counter("lockstep.sent.bytes", "Entry bytes sent", "peer", peer);
            snapshotBytes =
                    registered.counter(
                            "lockstep.snapshot.sent.bytes", "Snapshot bytes sent", "peer", peer);
        }
    }

    GroupMeters(Registered registered) {
        this.registered = registered;
        locks = new LockMeters(registered);
        commit = registered.timer("lockstep.commit", "Time from append to commit on the leader");
        applyWait =
                registered.timer(
                        "lockstep.apply.wait", "Time that a batch waits for the apply thread");
        apply = registered.timer("lockstep.apply", "Time to apply a batch");
        applied =
                registered.summary(
                        "lockstep.apply.entries", "entries", "Entries per applied batch");
        completion =
                registered.timer(
                        "lockstep.completion",
                        "Time to complete a proposal's future and run its callbacks");
        proposal =
                registered.timer("lockstep.proposal", "End-to-end latency of successful proposals");
        unknown =
                registered.counter(
                        "lockstep.proposals.unknown",
                        "Proposals that failed with an unknown outcome");
        elections = registered.counter("lockstep.elections", "Elections started by this host");
        String changes = "Leader changes observed by this host";
        wonHere = registered.counter("lockstep.leaderships", changes, "here", "true");
        wonElsewhere = registered.counter("lockstep.leaderships", changes, "here", "false");
        snapshotsTaken = snapshots("taken");
        snapshotsFailed = snapshots("failed");
        snapshotsInstalled = snapshots("installed");
    }

    private Counter snapshots(String event) {
        return registered.counter("lockstep.snapshots", "Snapshots", "event", event);
    }

    /** Drops late measurements of a peer that is no longer a member. */
    void ofPeer(NodeId node, Consumer<Peer> action) {
        Set<NodeId> known = members;
        if (known == null || known.contains(node)) {
            action.accept(peers.computeIfAbsent(node, key -> new Peer(registered, key.value())));
        }
    }

    /** Removes the meters of peers that have left the group. */
    void membersAre(Set<NodeId> nodes) {
        members = nodes;
        for (NodeId node : List.copyOf(peers.keySet())) {
            Peer gone = nodes.contains(node) ? null : peers.remove(node);
            if (gone != null) {
                registered.remove(
                        gone.acknowledgement, gone.entries, gone.bytes, gone.snapshotBytes);
            }
        }
    }

    void refused(String reason) {
        refused.computeIfAbsent(
                        reason,
                        key ->
                                registered.counter(
                                        "lockstep.proposals.refused",
                                        "Proposals that failed without taking effect",
                                        "reason",
                                        key))
                .increment();
    }

    /** Registers the gauges of one group. */
    void gauges(RaftHost host, GroupId id) {
        of(host, id, "lockstep.group.term", "Current term", GroupStatus::term);
        of(
                host,
                id,
                "lockstep.group.leads",
                "1 if this host is the leader",
                status -> status.role() == Role.LEADER ? 1 : 0);
        of(host, id, "lockstep.group.last", "Last log index", GroupStatus::lastIndex);
        of(host, id, "lockstep.group.committed", "Commit index", GroupStatus::commit);
        of(host, id, "lockstep.group.applied", "Applied index", GroupStatus::applied);
        of(
                host,
                id,
                "lockstep.group.snapshot",
                "Last index in the latest snapshot",
                GroupStatus::snapshot);
        registered.gauge(
                "lockstep.group.lag",
                "Entries that the slowest peer has not acknowledged, as of the previous scrape",
                new Lag(host, id)::read);
        registered.gauge(
                "lockstep.group.clock.offset.seconds",
                "Log time minus this host's wall clock",
                () -> {
                    RaftGroup group = host.group(id.name());
                    return group == null ? Double.NaN : group.clockOffsetMillis() / 1e3;
                });
    }

    private void of(
            RaftHost host,
            GroupId id,
            String name,
            String description,
            ToLongFunction<GroupStatus> value) {
        registered.gauge(
                name,
                description,
                () -> {
                    RaftGroup group = host.group(id.name());
                    return group == null ? Double.NaN : (Number) value.applyAsLong(group.status());
                });
    }

    /**
     * Returns the previous value and requests a new one, so that a scrape never waits for the core
     * loop.
     */
    private static final class Lag {
        private final RaftHost host;
        private final GroupId id;
        private volatile double last;

        Lag(RaftHost host, GroupId id) {
            this.host = host;
            this.id = id;
        }

        Number read() {
            RaftGroup group = host.group(id.name());
            if (group == null) {
                return Double.NaN;
            }
            CompletableFuture<Void> unused =
                    group.report()
                            .thenApply((Function<GroupReport, Double>) Lag::maxLag)
                            .thenAccept(now -> last = now);
            return last;
        }

        private static double maxLag(GroupReport report) {
            return report.peers().stream().mapToLong(PeerProgress::lagEntries).max().orElse(0);
        }
    }

    void removeAll() {
        registered.removeAll();
    }
}
