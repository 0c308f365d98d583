package dev.lockstep.raft.metrics.micrometer;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.StoreMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Publishes one host's metrics to a Micrometer registry. Pass an instance to the host's builder,
 * then call {@link #bind} to register the gauges:
 *
 * <pre>{@code
 * MicrometerMetrics metrics = MicrometerMetrics.builder(registry, "n1").build();
 * RaftHost host = hostBuilder.metrics(metrics).start();
 * metrics.bind(host);
 * }</pre>
 *
 * <p>Meter names start with {@code lockstep.} and are listed in {@code docs/reference/metrics.md}.
 * Every meter has a {@code node} tag, and by default a group's meters have a {@code group} tag.
 * Meters are removed when their group or host closes.
 *
 * <p>This class is thread-safe.
 */
public final class MicrometerMetrics implements RaftMetrics, AutoCloseable {
    private final MeterRegistry registry;
    private final Tags tags;
    private final boolean tagsGroups;
    private final boolean histograms;
    private final Registered ofHost;
    private final HostMeters host;
    private final StoreMeters stores;

    /** Empty if group tags are disabled. */
    private final Map<GroupId, GroupMeters> groups = new ConcurrentHashMap<>();

    /** The meters shared by all groups if group tags are disabled, otherwise null. */
    private final @Nullable GroupMeters allGroups;

    private volatile @Nullable RaftHost bound;
    private volatile boolean closed;

    private MicrometerMetrics(Builder from) {
        registry = from.registry;
        tags = Tags.of("node", from.node);
        tagsGroups = from.tagsGroups;
        histograms = from.histograms;
        ofHost = new Registered(registry, tags, histograms);
        host = new HostMeters(ofHost);
        stores = new StoreMeters(ofHost);
        allGroups = tagsGroups ? null : new GroupMeters(ofHost);
    }

    /**
     * Returns a new builder.
     *
     * @param registry the registry, which the caller continues to own
     * @param node the value of the {@code node} tag
     */
    public static Builder builder(MeterRegistry registry, String node) {
        return new Builder(registry, node);
    }

    /**
     * Registers the gauges. Call this method once.
     *
     * @param started the host that was started with these metrics
     */
    public void bind(RaftHost started) {
        bound = started;
        host.gauges(started);
        for (RaftGroup group : started.groups()) {
            groupOpened(group.id());
        }
    }

    /** Removes all of this host's meters from the registry. Closing the host also does this. */
    @Override
    public void close() {
        closed = true;
        bound = null;
        ofHost.removeAll();
        stores.clear();
        groups.keySet().forEach(this::groupClosed);
    }

    @Override
    public void groupOpened(GroupId group) {
        RaftHost boundHost = bound;
        if (boundHost != null) {
            host.groupOpened(boundHost, group);
        }
        if (tagsGroups && !closed) {
            GroupMeters meters =
                    groups.computeIfAbsent(
                            group,
                            key ->
                                    new GroupMeters(
                                            new Registered(
                                                    registry,
                                                    tags.and("group", key.name()),
                                                    histograms)));
            if (boundHost != null) {
                meters.gauges(boundHost, group);
            }
        }
    }

    @Override
    public void storeAttached(GroupId group, StoreMetrics store) {
        if (!closed) {
            GroupMeters meters = groups.get(group);
            stores.add(group, store, meters == null ? null : meters.registered);
        }
    }

    @Override
    public void groupClosed(GroupId group) {
        stores.remove(group);
        GroupMeters meters = groups.remove(group);
        if (meters != null) {
            meters.removeAll();
        }
    }

    @Override
    public void hostClosed() {
        close();
    }

    /** Drops late measurements of a closed group. */
    private void of(GroupId group, Consumer<GroupMeters> action) {
        GroupMeters meters = allGroups == null ? groups.get(group) : allGroups;
        if (meters != null) {
            action.accept(meters);
        }
    }

    private void ofPeer(GroupId group, NodeId peer, Consumer<GroupMeters.Peer> action) {
        of(group, target -> target.ofPeer(peer, action));
    }

    // ---- measurements ----

    @Override
    public void mailboxWaited(long nanos) {
        host.mailbox.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void batchStepped(long nanos, int replicas) {
        host.batch.record(nanos, TimeUnit.NANOSECONDS);
        host.replicas.record(replicas);
    }

    @Override
    public void logWritten(long waitNanos, long nanos, int writes, long bytes) {
        host.logWait.record(waitNanos, TimeUnit.NANOSECONDS);
        host.logWrite.record(nanos, TimeUnit.NANOSECONDS);
        host.logWrites.record(writes);
        host.logBytes.record((double) bytes);
    }

    @Override
    public void acknowledged(GroupId group, NodeId peer, long nanos) {
        ofPeer(group, peer, target -> target.acknowledgement.record(nanos, TimeUnit.NANOSECONDS));
    }

    @Override
    public void committed(GroupId group, long nanos) {
        of(group, target -> target.commit.record(nanos, TimeUnit.NANOSECONDS));
    }

    @Override
    public void applied(GroupId group, long waitNanos, long nanos, int entries) {
        of(
                group,
                target -> {
                    target.applyWait.record(waitNanos, TimeUnit.NANOSECONDS);
                    target.apply.record(nanos, TimeUnit.NANOSECONDS);
                    target.applied.record(entries);
                });
    }

    @Override
    public void completed(GroupId group, long nanos, long totalNanos) {
        of(
                group,
                target -> {
                    target.completion.record(nanos, TimeUnit.NANOSECONDS);
                    target.proposal.record(totalNanos, TimeUnit.NANOSECONDS);
                });
    }

    @Override
    public void proposalRefused(GroupId group, NotDone.Reason reason) {
        of(group, target -> target.refused(reason.name()));
    }

    @Override
    public void proposalUnknown(GroupId group) {
        of(group, target -> target.unknown.increment());
    }

    @Override
    public void entriesSent(GroupId group, NodeId peer, int entries, long bytes) {
        ofPeer(
                group,
                peer,
                target -> {
                    target.entries.increment(entries);
                    target.bytes.increment((double) bytes);
                });
    }

    @Override
    public void snapshotSent(GroupId group, NodeId peer, long bytes) {
        ofPeer(group, peer, target -> target.snapshotBytes.increment((double) bytes));
    }

    @Override
    public void snapshotTaken(GroupId group) {
        of(group, target -> target.snapshotsTaken.increment());
    }

    @Override
    public void snapshotFailed(GroupId group) {
        of(group, target -> target.snapshotsFailed.increment());
    }

    @Override
    public void snapshotInstalled(GroupId group) {
        of(group, target -> target.snapshotsInstalled.increment());
    }

    @Override
    public void electionBegun(GroupId group) {
        of(group, target -> target.elections.increment());
    }

    @Override
    public void leadershipChanged(GroupId group, boolean local) {
        of(group, target -> (local ? target.wonHere : target.wonElsewhere).increment());
    }

    @Override
    public void membersChanged(GroupId group, Set<NodeId> nodes) {
        GroupMeters meters = groups.get(group);
        if (meters != null) {
            meters.membersAre(nodes);
        }
    }

    @Override
    public void lockWaited(GroupId group, String kind, boolean acquired, long nanos) {
        of(group, target -> target.locks.waited(kind, acquired, nanos));
    }

    @Override
    public void coordinationStarted(GroupId group) {
        of(group, target -> target.locks.registerLeaseCounters());
    }

    @Override
    public void leaseLost(GroupId group) {
        of(group, target -> target.locks.leaseLost());
    }

    @Override
    public void leaseExpired(GroupId group) {
        of(group, target -> target.locks.leaseExpired());
    }

    @Override
    public void faulted(Fault.Code code) {
        host.count("lockstep.faults", "Faults reported", "code", code.name());
    }

    @Override
    public void peerRefused(Fault.Code code) {
        host.count("lockstep.peers.refused", "Connections refused", "code", code.name());
    }

    @Override
    public void loopStalled(String loop) {
        host.count("lockstep.loop.stalls", "Loop stalls detected", "loop", loop);
    }

    /** Configures {@link MicrometerMetrics}. Builders are not thread-safe. */
    public static final class Builder {
        private final MeterRegistry registry;
        private final String node;
        private boolean tagsGroups = true;
        private boolean histograms;

        private Builder(MeterRegistry registry, String node) {
            this.registry = registry;
            this.node = node;
        }

        /**
         * Aggregates all groups into shared meters and omits per-group gauges. Use this on hosts
         * with many groups. By default, each group has about thirty meters of its own.
         */
        public Builder withoutGroupTag() {
            tagsGroups = false;
            return this;
        }

        /**
         * Publishes histogram buckets: 25 µs to 10 s for times, 1 to 1,024 for batch sizes, and 256
         * B to 16 MiB for bytes. Use a {@code MeterFilter} to set other bounds. Default: no
         * buckets.
         */
        public Builder histograms() {
            histograms = true;
            return this;
        }

        /** Creates the metrics and registers the host's timers and summaries. */
        public MicrometerMetrics build() {
            return new MicrometerMetrics(this);
        }

        /**
         * Creates metrics for a process without a host, to pass to {@code
         * Coordination.Builder.metrics}. They have only the meters of locks and leases.
         */
        public RaftMetrics buildForClient() {
            Tags tags = Tags.of("node", node);
            boolean tagged = tagsGroups;
            boolean buckets = histograms;
            return new ClientMetrics(
                    group ->
                            new Registered(
                                    registry,
                                    tagged ? tags.and("group", group.name()) : tags,
                                    buckets));
        }
    }
}
