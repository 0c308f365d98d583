package dev.lockstep.raft.node;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.LeaderBalance;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.runtime.ExtensionShutdown;
import dev.lockstep.raft.runtime.HostInspector;
import dev.lockstep.raft.runtime.HostRuntime;
import dev.lockstep.raft.runtime.capability.HostAttributes;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.loop.JdkCaches;
import dev.lockstep.raft.runtime.loop.Threads;
import dev.lockstep.raft.runtime.monitor.GuardedListener;
import dev.lockstep.raft.runtime.monitor.GuardedMetrics;
import dev.lockstep.raft.runtime.opening.GroupOptions;
import dev.lockstep.raft.runtime.opening.HostGroups;
import dev.lockstep.raft.runtime.witness.WitnessList;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.PeerResolver;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.PortCertificates;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.ResourceUse;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.spi.StoredReplica;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.spi.Workers;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One node of a cluster: a transport, a log, and the local replicas of any number of Raft groups.
 * Create a host with {@link #builder}, then {@link #open(String, StateMachine) open} its groups.
 *
 * <p>This class is thread-safe.
 */
public final class RaftHost implements AutoCloseable {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(20);

    private final HostRuntime runtime;
    private final Workers workers;
    private final List<HostExtension> extensions;
    private final ExtensionShutdown shutdown = new ExtensionShutdown();

    private RaftHost(Workers workers, List<HostExtension> extensions, HostRuntime runtime) {
        this.extensions = extensions;
        this.workers = workers;
        this.runtime = runtime;
    }

    /** Returns a new builder. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns the version of this library, such as {@code 1.2.0}. */
    public static String libraryVersion() {
        // Not from the manifest, which the module path ignores and a shaded jar replaces.
        // LibraryVersionTest compares this with the build's version.
        return "0.5.0-SNAPSHOT";
    }

    /** Returns this host's identity in the current boot. */
    public HostIdentity identity() {
        return runtime.identity();
    }

    /**
     * Returns this host's memory budget. A server in front of the host charges its requests and
     * responses to it.
     */
    public MemoryBudget memory() {
        return runtime.memory();
    }

    /** Returns this host's metrics, to which code that runs on the host can add measurements. */
    public RaftMetrics metrics() {
        return runtime.metrics();
    }

    /**
     * Sets an attribute of this host, such as an address, and sends it to all other hosts in the
     * background. Attributes are not persisted.
     *
     * @param key the attribute's name; {@code client} is reserved for the client server's address,
     *     and {@code application-version} for {@link Builder#applicationVersion}
     * @param value the value, or an empty string to remove the attribute
     * @throws IllegalArgumentException if the key is empty, or the host would exceed 32 attributes
     *     or 2,048 bytes of UTF-8 keys and values
     */
    public void advertise(String key, String value) {
        runtime.failStop().run(() -> runtime.attributes().advertise(key, value));
    }

    /**
     * Returns the attributes that a host, which may be this one, has {@linkplain #advertise
     * advertised}. Does not block. An unreachable host keeps its last known attributes. They are
     * discarded and fetched again when it reconnects, because it may have restarted.
     *
     * @return an immutable map, which is empty if no attributes are known
     */
    public Map<String, String> attributes(NodeId node) {
        return runtime.attributes().of(node);
    }

    /**
     * Returns the {@linkplain Builder#zone zone} of a host, which may be this one. Does not block.
     * An unreachable host keeps its last known zone.
     *
     * @return empty if the host names no zone, or has never been heard of
     */
    public Optional<String> zone(NodeId node) {
        return Optional.ofNullable(runtime.attributes().capabilities().zone(node));
    }

    /** Returns the nodes that were configured as this host's peers, connected or not. */
    public List<NodeId> peers() {
        return runtime.groups().peers();
    }

    /** Returns the groups that are open or opening on this host, in no particular order. */
    public List<RaftGroup> groups() {
        List<RaftGroup> open = new ArrayList<>();
        runtime.inspector().groups().forEach(handle -> open.add(groupOf(handle)));
        return open;
    }

    /** Returns the named group, or {@code null} if it is not open or opening on this host. */
    public @Nullable RaftGroup group(String name) {
        GroupHandle handle = runtime.groups().group(GroupId.of(name));
        return handle == null ? null : groupOf(handle);
    }

    /**
     * Returns access to a group's sessions for a server that relays remote clients, or {@code null}
     * if the group is not open or opening on this host.
     */
    public @Nullable SessionRelay sessionRelay(String group) {
        GroupHandle handle = runtime.groups().group(GroupId.of(group));
        return handle == null ? null : new SessionRelay(handle);
    }

    /** Returns this host's extension of a type, or {@code null} if it has none. */
    public <T extends HostExtension> @Nullable T extension(Class<T> type) {
        return extensions.stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElse(null);
    }

    /** Returns the transport, for inspection. The host owns it: do not send on it or close it. */
    public Transport transport() {
        return runtime.transport();
    }

    private RaftGroup groupOf(GroupHandle handle) {
        return workers.decorate(
                RaftGroup.class, new OpenGroup(handle, runtime.identity(), runtime.attributes()));
    }

    /** Returns the groups for the application to open, which it may not on a listed witness. */
    private HostGroups ownGroups() {
        if (runtime.witnesses().isWitness()) {
            throw new IllegalStateException(
                    identity().node()
                            + " is listed in witnesses, so it runs no state machine and opens the"
                            + " other hosts' groups by itself. Open no group on this host");
        }
        return runtime.groups();
    }

    private <T> CompletableFuture<T> call(Supplier<CompletableFuture<T>> operation) {
        return workers.call(() -> runtime.failStop().call(operation));
    }

    /** Returns this host's current status. Does not block, but visits every group. */
    public HostStatus status() {
        return HostStatus.of(runtime.identity(), runtime.inspector(), memory());
    }

    /**
     * Returns the resources that this host's groups and clients share, each with the owners that
     * hold the most. Does not block, but visits every group.
     */
    public List<ResourceUse> resources() {
        return runtime.resources().collect();
    }

    /**
     * Adds the resources of a service that runs on this host to {@link #resources()}.
     *
     * @param report is called on any thread, and must not block
     * @return the action that removes the report
     */
    public Runnable reportResources(Supplier<List<ResourceUse>> report) {
        return runtime.resources().add(report);
    }

    /**
     * Runs this host's health checks. The command line, the dashboard, Spring's Actuator and the
     * metrics all show this list. Visits every group, and waits up to a second for each volume, so
     * do not call it from a listener, a callback or a state machine.
     *
     * @return at least one finding for each of {@link HostFinding#CHECKS}, the worst first
     */
    public List<HostFinding> findings() {
        return runtime.findings().collect();
    }

    /**
     * Adds the findings of a service that runs on this host to {@link #findings()}.
     *
     * @param source is called on any thread, and must not block. If it throws, that is listed as a
     *     check that could not run
     * @return the action that removes the source
     */
    public Runnable reportFindings(Supplier<List<HostFinding>> source) {
        return runtime.findings().addSource(source);
    }

    /** Returns the certificates of the transport and of each reported port that uses TLS. */
    public List<PortCertificates> certificates() {
        return runtime.findings().certificates();
    }

    /**
     * Adds a TLS port of a service that runs on this host, so that {@link #findings()} and the
     * metrics cover the expiry of its certificates.
     *
     * @param port is called on any thread, and must not block
     * @return the action that removes the port
     */
    public Runnable reportCertificates(Supplier<PortCertificates> port) {
        return runtime.findings().addPort(port);
    }

    /** Checks liveness and readiness. Equivalent to {@link #health(long) health(10_000)}. */
    public HostHealth health() {
        return health(HostInspector.MAX_UNAPPLIED);
    }

    /**
     * Checks liveness and readiness without blocking. The host is ready when all of its groups are,
     * which is the condition that a rolling restart must wait for. A host without groups is also
     * ready, so open the groups before you serve probes.
     *
     * @param maxUnapplied the most committed but unapplied entries that a ready replica may have
     */
    public HostHealth health(long maxUnapplied) {
        return health(maxUnapplied, group -> true);
    }

    /**
     * Checks liveness, and the readiness of selected groups only. Use this method for load
     * balancers: a group whose state machine throws halts on every host, so requiring all groups
     * would take every host out of service.
     *
     * @param maxUnapplied the most committed but unapplied entries that a ready replica may have
     * @param required tests, by group name, whether a group must be ready
     */
    public HostHealth health(long maxUnapplied, Predicate<String> required) {
        return HostHealth.of(
                runtime.inspector().health(maxUnapplied, group -> required.test(group.name())));
    }

    /**
     * Opens this host's replica of a group. A new group is bootstrapped with all of this host's
     * peers as its initial voters, and waits until all of them have opened it. After that, it needs
     * only a majority. All hosts must have the same peers; if they do not, use {@link #open(String,
     * List, StateMachine)} or {@link Builder#sharedMembership}.
     *
     * <p>To add a host to an existing group, use {@link #join}. If such a host uses this method
     * instead, its replica receives no entries and learns of no leader until {@link
     * RaftGroup#changeMembers} adds it.
     *
     * @param group the group's name, the same on every host
     * @param machine a state machine in its initial state, used by this replica only. Its state is
     *     rebuilt from the latest snapshot and the log; a {@link
     *     dev.lockstep.raft.spi.DurableStateMachine} resumes from its own store
     * @return the group, immediately; requests wait until the replica has recovered
     * @throws IllegalStateException if the group is already open, is still closing (see {@link
     *     RaftGroup#stopped}), or this host is closed
     */
    public RaftGroup open(String group, StateMachine machine) {
        return runtime.failStop().call(() -> groupOf(ownGroups().open(GroupId.of(group), machine)));
    }

    /**
     * Opens this host's replica of a group with an explicit list of initial voters. If this host is
     * not among them, its replica has no vote, log or leader until {@link RaftGroup#changeMembers}
     * adds it. {@link #join} requests that automatically.
     *
     * <p>The group is bootstrapped once all initial voters are present and all other peers have
     * confirmed that they hold no data for it, because the group could still exist after its
     * initial voters lost their directories. An unreachable peer delays a sole initial voter until
     * that peer responds, and several initial voters for about two election timeouts.
     *
     * <p>Only listed peers are asked. After other nodes have joined a group that one node
     * bootstrapped alone, add them to that node's peers or switch that node to {@link #join}.
     *
     * @param group the group's name, the same on every host
     * @param initialVoters the nodes that bootstrap the group, the same on each of them; on a host
     *     added later, the nodes from which to learn about the group
     * @param machine a state machine in its initial state, used by this replica only
     * @return the group, immediately
     * @throws IllegalArgumentException if {@code initialVoters} contains no peer, or contains both
     *     this host and a node that is not a peer
     * @throws IllegalStateException if the group is already open or this host is closed
     */
    public RaftGroup open(String group, List<NodeId> initialVoters, StateMachine machine) {
        return runtime.failStop()
                .call(() -> groupOf(ownGroups().open(GroupId.of(group), initialVoters, machine)));
    }

    /**
     * Opens this host's replica of an existing group and asks to become a voter. This is the only
     * call that a new host with an empty directory needs. The replica starts as a learner and is
     * promoted when it has caught up; see {@link RaftGroup#awaitVoter}. On later starts, the same
     * call simply opens the replica.
     *
     * <p>This method never bootstraps a group, except on a voter with {@link
     * Builder#sharedMembership}. It never replaces a member: use {@link RaftGroup#changeMembers} to
     * replace a node that lost its directory. A removed node that calls this method joins again. A
     * {@linkplain AutopilotOptions#withStandbys listed standby} stays a learner.
     *
     * @param group the group's name
     * @param machine a state machine in its initial state, used by this replica only
     * @return the group, immediately; requests wait until the replica knows a leader
     * @throws IllegalArgumentException if this host has no other peers
     * @throws IllegalStateException if the group is already open or this host is closed
     */
    public RaftGroup join(String group, StateMachine machine) {
        return runtime.failStop().call(() -> groupOf(ownGroups().join(GroupId.of(group), machine)));
    }

    /**
     * Opens this host's replica of a group as a witness. A witness votes and stores log positions,
     * but no commands or state, so it needs little disk space and no state machine. It never
     * becomes leader. It forwards proposals like any follower; reads fail with reason {@code
     * WITNESS}. Whether a replica is a witness is fixed when it is first opened.
     *
     * @param group the group's name, the same on every host
     * @return the group, immediately
     * @throws IllegalStateException if the group is already open or this host is closed
     */
    public RaftGroup openWitness(String group) {
        return runtime.failStop().call(() -> groupOf(ownGroups().openWitness(GroupId.of(group))));
    }

    /**
     * Opens a {@linkplain #openWitness(String) witness} of a group with an explicit list of initial
     * voters.
     *
     * @param group the group's name, the same on every host
     * @param initialVoters as for {@link #open(String, List, StateMachine)}; fewer than half may be
     *     witnesses
     * @return the group, immediately
     * @throws IllegalArgumentException if {@code initialVoters} contains no peer, or contains both
     *     this host and a node that is not a peer
     * @throws IllegalStateException if the group is already open or this host is closed
     */
    public RaftGroup openWitness(String group, List<NodeId> initialVoters) {
        return runtime.failStop()
                .call(() -> groupOf(ownGroups().openWitness(GroupId.of(group), initialVoters)));
    }

    /**
     * Transfers leaderships until this host leads no more than its even share of groups. This is
     * useful after a rolling restart, which leaves the last host leading nothing.
     *
     * <p>Targets are healthy, up-to-date voters that lead fewer groups and have the same {@code
     * electionPriority}. Groups with a membership change in progress are skipped. A few dozen
     * {@linkplain RaftGroup#transferLeadership transfers} run at a time.
     *
     * <p>Call this method on every host, concurrently or in turn, as often as you like. No
     * coordination is needed: voters of the same groups see the same leaders and compute the same
     * plan. Nothing moves if leadership is already balanced.
     *
     * @return a future that completes with the result, or fails with {@link NotDone} if this host
     *     is closed. It takes at least half an election timeout, and each batch can take as long as
     *     a transfer
     */
    public CompletableFuture<LeaderBalance> balanceLeaders() {
        return call(runtime::balanceLeaders);
    }

    /**
     * Hands over all leaderships, for example before maintenance. Until {@link #resume} or a
     * restart, this host reports that it is not ready, and leads a group only while no other voter
     * can. This overrides election priorities and balancing. The host still votes, replicates and
     * serves requests.
     *
     * @return a future that completes when all leaderships have moved, or none has for four
     *     election timeouts. The groups in {@link LeaderBalance#kept} move later if a voter becomes
     *     able to lead them. It fails with {@link NotDone} if this host is closed
     */
    public CompletableFuture<LeaderBalance> drain() {
        return call(() -> runtime.drain().set(true));
    }

    /**
     * Ends a {@link #drain}, if any, without blocking. Leadership returns through election
     * priorities, or {@link #balanceLeaders} on the other hosts.
     */
    public void resume() {
        CompletableFuture<LeaderBalance> unused = call(() -> runtime.drain().set(false));
    }

    /**
     * Returns the space on the volumes of the storage; empty if it does not tell.
     *
     * @throws IOException if a volume is missing, or does not respond within a second
     */
    public List<LogStore.Volume> volumes() throws IOException {
        return runtime.findings().volumes();
    }

    /** Returns the options in effect. Visits every group. */
    public EffectiveOptions options() {
        return new EffectiveOptions(runtime.options().current());
    }

    /**
     * Changes options of this host until it restarts, either all of them or none. They also apply
     * to groups that open later. Each replica takes them in its next turn, and requests in flight
     * keep their deadlines. Make the same change on the other hosts, and in the configuration to
     * keep it.
     *
     * <pre>{@code
     * host.changeOptions(Map.of("election-timeout", "2s", "groups.orders.snapshot-bytes", "1GiB"), List.of());
     * }</pre>
     *
     * @param set new values by {@linkplain EffectiveOptions#changeable configuration key}, or by
     *     {@code groups.NAME.KEY} for one group
     * @param reset the keys that return to their configured values
     * @return the options now in effect
     * @throws IllegalArgumentException if a key cannot change, a value is invalid, or the change is
     *     unsafe; nothing was changed
     */
    public EffectiveOptions changeOptions(Map<String, String> set, Collection<String> reset) {
        return runtime.failStop()
                .call(() -> new EffectiveOptions(runtime.options().change(set, reset, false)));
    }

    /**
     * Returns the options that {@link #changeOptions} would give, and changes nothing.
     *
     * @throws IllegalArgumentException if the change would be refused
     */
    public EffectiveOptions previewOptions(Map<String, String> set, Collection<String> reset) {
        return new EffectiveOptions(runtime.options().change(set, reset, true));
    }

    /** Returns whether a {@link #drain} is in effect. */
    public boolean isDraining() {
        return runtime.drain().isDraining();
    }

    /**
     * Returns the replicas that this host stores but has not opened, sorted by group. Their entries
     * and snapshots stay on disk until the group is opened or {@linkplain #remove removed}.
     */
    public List<StoredReplica> unopened() {
        return runtime.groups().unopened();
    }

    /**
     * Deletes the log and snapshots of this host's replica of a group. The application must delete
     * any files of the state machine itself.
     *
     * <p>Opening the group again creates a new replica, which must join as on a new host and never
     * bootstraps a group of that name.
     *
     * @param group the name of a group that is closed or closing on this host
     * @return a future that completes when the removal is durable, or immediately if nothing is
     *     stored. It fails with {@link NotDone} if the group is open or the replica's log lists it
     *     as a member, and with {@link OutcomeUnknown} if the disk is full or has failed
     */
    public CompletableFuture<Void> remove(String group) {
        return call(() -> runtime.groups().remove(GroupId.of(group), false));
    }

    /**
     * Deletes a replica like {@link #remove}, even if it is still a member. Use this method to
     * delete a group on all of its hosts, or a group that has lost its quorum. For a group that
     * keeps running, the effect equals the loss of this disk: one vote and one copy of all
     * acknowledged data.
     */
    public CompletableFuture<Void> removeThoughMember(String group) {
        return call(() -> runtime.groups().remove(GroupId.of(group), true));
    }

    /**
     * Calls {@link #close(Duration)} with a timeout of 20 seconds. Lockstep installs no shutdown
     * hook, so call this method from your own to shut down cleanly on a signal.
     */
    @Override
    public void close() throws IOException {
        close(CLOSE_TIMEOUT);
    }

    /**
     * Closes every group as {@link RaftGroup#close} does, then the transport and the log.
     * Acknowledged data remains durable, and every outstanding future completes or fails.
     *
     * <p>This method blocks until the host has stopped, unless it is called from one of the host's
     * callbacks or state machines, where waiting would deadlock. Further calls wait for the same
     * shutdown.
     *
     * @param timeout the maximum wait; half of it is allowed for leadership transfers and accepted
     *     requests
     * @throws IOException if the log cannot be closed or the timeout expires. On a timeout, the
     *     message gives the blocked thread and its stack, and says whether the directory was
     *     released. Shutdown finishes when that thread resumes
     */
    public void close(Duration timeout) throws IOException {
        shutdown.close(runtime, timeout);
        JdkCaches.evictRecordTypes();
    }

    /**
     * Configures and starts a host. The cluster, node, peers, storage and transport are required.
     * Builders are not thread-safe.
     */
    public static final class Builder {
        private @Nullable ClusterId cluster;
        private @Nullable NodeId node;
        private Peers peers = Peers.at(List.of());
        private WitnessList witnesses = new WitnessList(List.of());
        private @Nullable Storage storage;
        private @Nullable Transport transport;
        private RaftOptions options = RaftOptions.defaults();
        private final Map<GroupId, RaftOptions> groupOptions = new TreeMap<>();
        private Function<String, @Nullable RaftOptions> optionsLookup = group -> null;
        private RaftListener listener = new RaftListener() {};
        private HostAttributes attributes = HostAttributes.NONE;
        private RaftMetrics metrics = RaftMetrics.NONE;
        private final Map<Class<?>, HostExtension> extensions = new LinkedHashMap<>();
        private Clock clock = Clock.SYSTEM;
        private @Nullable Workers workers;
        private @Nullable Executor callbacks;
        private @Nullable Long seed;
        private @Nullable AutopilotOptions autopilot;
        private boolean sharedMembership;
        private int coreThreads = (Runtime.getRuntime().availableProcessors() + 1) / 2;
        private int applyThreads = Math.max(2, Runtime.getRuntime().availableProcessors());

        private static final Duration MIN_STALL_TIMEOUT = Duration.ofMillis(10);
        private Duration stallTimeout = Duration.ofSeconds(1);
        private long memoryBytes = MemoryBudget.defaultLimitBytes();

        private Builder() {}

        /**
         * Sets the cluster's name, which must be the same on every host. Required.
         *
         * @throws IllegalArgumentException if the name is not a valid {@link ClusterId}
         */
        public Builder cluster(String id) {
            cluster = new ClusterId(id);
            return this;
        }

        /**
         * Sets this host's name, which must be unique in the cluster. Required.
         *
         * @throws IllegalArgumentException if the name is not a valid {@link NodeId}
         */
        public Builder node(String id) {
            node = NodeId.of(id);
            return this;
        }

        /**
         * Sets the addresses of the cluster's hosts, including this one. Host names are resolved
         * again for each connection. One of the {@code peers} methods is required.
         *
         * <p>Hosts added later need not be listed: they list the existing hosts and become known
         * when they connect. However, a host that lost its directory must list other hosts, or it
         * may bootstrap its groups again.
         *
         * @param addresses each {@code node=host:port}, or a comma-separated list of them
         * @throws IllegalArgumentException if an address is malformed or a node is listed twice
         */
        public Builder peers(String... addresses) {
            return peers(
                    Arrays.stream(addresses)
                            .flatMap(list -> PeerAddress.parseList(list).stream())
                            .toList());
        }

        /** Sets the peers from parsed addresses. See {@link #peers(String...)}. */
        public Builder peers(List<PeerAddress> addresses) {
            peers = Peers.at(addresses);
            return this;
        }

        /**
         * Sets the cluster's hosts, with addresses that are looked up dynamically.
         *
         * @param resolver returns each node's current address. This host listens on its own
         *     resolved address unless the transport has a bind address
         * @param nodes the node IDs, including this host's
         */
        public Builder peers(PeerResolver resolver, String... nodes) {
            peers = new Peers(Arrays.stream(nodes).map(NodeId::of).toList(), resolver);
            return this;
        }

        /**
         * Names the peers that are {@linkplain RaftHost#openWitness(String) witnesses} of every
         * group. Give all hosts the same list. A listed host opens the other hosts' groups by
         * itself, and its {@code open} and {@code join} methods throw {@link
         * IllegalStateException}. The members of existing groups do not change. Default: none.
         *
         * <p>{@link #start} fails unless the witnesses are fewer than the other peers, or if this
         * host is listed and stores a full replica.
         *
         * @throws IllegalArgumentException if a name is not a valid {@link NodeId}
         */
        public Builder witnesses(String... nodes) {
            witnesses = new WitnessList(Arrays.stream(nodes).map(NodeId::of).toList());
            return this;
        }

        /**
         * Sets the storage for the log and snapshots, which the host opens and closes. Required.
         */
        public Builder storage(Storage storage) {
            this.storage = storage;
            return this;
        }

        /** Sets the transport. The host starts and closes it, so it cannot be shared. Required. */
        public Builder transport(Transport transport) {
            this.transport = transport;
            return this;
        }

        /**
         * Sets the timeouts and limits of this host's groups. Default: {@link
         * RaftOptions#defaults}.
         */
        public Builder options(RaftOptions options) {
            this.options = options;
            return this;
        }

        /**
         * Sets the options of one group, in place of the host's {@link #options}. Derive them from
         * the host's using {@link RaftOptions#with}.
         *
         * <p>{@link #start} refuses them if {@code hostCacheBytes} or {@code hostPendingBytes}
         * differs from the host's, if {@code sleepAfter} is set and {@code electionTimeout} differs
         * from the host's, or if messages would be too large for the transport.
         */
        public Builder groupOptions(String group, RaftOptions options) {
            groupOptions.put(GroupId.of(group), Objects.requireNonNull(options, "options"));
            return this;
        }

        /**
         * Sets the options of groups whose names are not known in advance. Options set by {@link
         * #groupOptions(String, RaftOptions)} take precedence, and the same rules apply: opening a
         * group that breaks one throws {@link IllegalArgumentException}.
         *
         * @param lookup called with the group's name by the thread that opens it; returns {@code
         *     null} for the host's options
         */
        public Builder groupOptions(Function<String, @Nullable RaftOptions> lookup) {
            optionsLookup = Objects.requireNonNull(lookup, "lookup");
            return this;
        }

        /**
         * Declares that every host runs every group that is opened without a list of initial
         * voters. A group that is added later is then bootstrapped by the current voters of the
         * existing groups, whatever their peers, and whether they call {@link RaftHost#open(String,
         * StateMachine) open} or {@link RaftHost#join join}. Set it on all hosts. Default: false.
         *
         * <p>Do not set it if hosts {@code join} groups that live on other hosts: while those are
         * unreachable, such a group would be taken for a new one.
         */
        public Builder sharedMembership(boolean shared) {
            sharedMembership = shared;
            return this;
        }

        /** Enables the autopilot for all groups of this host. Default: off. */
        public Builder autopilot(AutopilotOptions options) {
            autopilot = Objects.requireNonNull(options, "options");
            return this;
        }

        /**
         * Advertises the highest version of the application's commands and snapshots that this host
         * supports. Default: none, which counts as 0.
         *
         * @throws IllegalArgumentException if the version is less than 1
         * @see RaftGroup#lowestApplicationVersion
         */
        public Builder applicationVersion(int version) {
            attributes = attributes.withApplicationVersion(version);
            return this;
        }

        /**
         * Names the zone whose hosts may fail together, such as an availability zone or a rack.
         * Lockstep reports the groups that would not survive the loss of one zone, and the
         * autopilot chooses standbys by zone. Default: none.
         *
         * @throws IllegalArgumentException unless the name has 1 to 64 characters from {@code A-Z
         *     a-z 0-9 . _ -}
         */
        public Builder zone(String name) {
            attributes = attributes.withZone(name);
            return this;
        }

        /** Sets an initial attribute, as {@link RaftHost#advertise} does. Default: none. */
        public Builder advertise(String key, String value) {
            attributes = attributes.with(key, value);
            return this;
        }

        /** Sets the listener for events of the host and its groups. Default: none. */
        public Builder listener(RaftListener listener) {
            this.listener = listener;
            return this;
        }

        /**
         * Sets the receiver of timings and counts. Default: {@link RaftMetrics#NONE}, which also
         * avoids reading the clock for them. Log syncs are always timed, for the findings.
         */
        public Builder metrics(RaftMetrics metrics) {
            this.metrics = metrics;
            return this;
        }

        /**
         * Sets the executor on which futures complete and their dependent stages run. Tasks that it
         * rejects run sequentially on a host thread.
         *
         * <p>By default, futures complete on the host's own threads, as described in {@link
         * RaftGroup}. Blocking there stalls a replica or all of the host's futures, so set an
         * executor if any callback blocks.
         */
        public Builder callbacks(Executor executor) {
            callbacks = executor;
            return this;
        }

        /**
         * Sets the number of threads that run the protocol. Each group stays on one thread. If the
         * transport shares its event loop, that is the first thread, so a single group needs no
         * thread hand-off. Default: one per two CPUs, because the log, the state machines and the
         * application need the others.
         *
         * @throws IllegalArgumentException if {@code threads} is less than 1
         */
        public Builder coreThreads(int threads) {
            if (threads < 1) {
                throw new IllegalArgumentException("coreThreads must be at least 1: " + threads);
            }
            coreThreads = threads;
            return this;
        }

        /**
         * Sets the number of threads that run state machines. Each group stays on one thread.
         * Default: one per CPU, but at least 2.
         *
         * @throws IllegalArgumentException if {@code threads} is less than 1
         */
        public Builder applyThreads(int threads) {
            if (threads < 1) {
                throw new IllegalArgumentException("applyThreads must be at least 1: " + threads);
            }
            applyThreads = threads;
            return this;
        }

        /**
         * Sets how long a loop may make no progress before it is reported to {@link
         * RaftListener#loopStalled} and by {@link RaftHost#health}. Default: 1 second.
         *
         * @throws IllegalArgumentException if {@code timeout} is less than 10 ms
         */
        public Builder stallTimeout(Duration timeout) {
            if (timeout.compareTo(MIN_STALL_TIMEOUT) < 0) {
                throw new IllegalArgumentException(
                        "stallTimeout must be at least " + MIN_STALL_TIMEOUT + ": " + timeout);
            }
            stallTimeout = timeout;
            return this;
        }

        /**
         * Sets the {@linkplain MemoryBudget memory budget}, which bounds what the host holds for
         * all its groups, peers and clients. The state machines' own state is not included.
         * Default: a quarter of the maximum heap.
         *
         * @throws IllegalArgumentException if {@code bytes} is less than 1 MiB
         */
        public Builder memoryBytes(long bytes) {
            if (bytes < MemoryBudget.MIN_LIMIT_BYTES) {
                throw new IllegalArgumentException("memoryBytes must be at least 1 MiB: " + bytes);
            }
            memoryBytes = bytes;
            return this;
        }

        /**
         * Adds a service that starts and stops with the host. It replaces an earlier extension of
         * the same class. Default: none.
         */
        public Builder extension(HostExtension extension) {
            extensions.put(extension.getClass(), extension);
            return this;
        }

        /** Sets the clock, for tests and simulation. Default: {@link Clock#SYSTEM}. */
        public Builder clock(Clock clock) {
            this.clock = clock;
            return this;
        }

        /**
         * Sets the source of event loops, for tests and simulation. Default: threads owned by the
         * host.
         */
        public Builder workers(Workers workers) {
            this.workers = workers;
            return this;
        }

        /**
         * Sets the seed for election timeouts and generated IDs, for tests and simulation. Default:
         * a value from {@link SecureRandom}.
         */
        public Builder seed(long value) {
            seed = value;
            return this;
        }

        /**
         * Opens the storage and starts the transport.
         *
         * @return the running host, which the caller must close
         * @throws IllegalArgumentException if a setting is missing or settings conflict; the
         *     storage has not been touched
         * @throws StorageException if the storage is unusable; its fault gives the reason
         * @throws IOException if the storage cannot be read or written, or the address cannot be
         *     bound
         */
        public RaftHost start() throws IOException {
            RaftHost host = startHost();
            try {
                for (HostExtension extension : host.extensions) {
                    host.shutdown.add(extension::stop, extension::close);
                    extension.start(host);
                }
                host.runtime.witnesses().start();
            } catch (IOException | RuntimeException | Error e) {
                try (host) {
                    throw e;
                }
            }
            return host;
        }

        private RaftListener allListeners() {
            List<RaftListener> all = new ArrayList<>();
            all.add(listener);
            extensions.values().forEach(extension -> all.addAll(extension.listeners()));
            return all.size() == 1 ? listener : new GuardedListener(all, new Object());
        }

        private RaftMetrics allMetrics(NodeId self) {
            return extensions.values().stream()
                    .flatMap(extension -> extension.metrics(self).stream())
                    .reduce(metrics, GuardedMetrics::both);
        }

        private RaftHost startHost() throws IOException {
            ClusterId clusterId = require("cluster", cluster);
            NodeId self = require("node", node);
            Storage hostStorage = require("storage", storage);
            Transport hostTransport = require("transport", transport);
            checkPeers(self);
            List<HostExtension> hostExtensions = List.copyOf(extensions.values());
            hostExtensions.forEach(
                    each -> each.validate(self, peers, hostTransport, hostExtensions));
            GroupOptions checked =
                    new GroupOptions(
                            options,
                            groupOptions,
                            optionsLookup,
                            hostTransport.maxMessageBytes(),
                            autopilot == null ? null : autopilot.rules,
                            sharedMembership);
            witnesses.check(peers.nodes(), checked);
            LogStore store = hostStorage.open(clusterId, self);
            try {
                witnesses.checkDirectory(store);
                Workers hostWorkers = workers == null ? new Threads(self) : workers;
                return new RaftHost(
                        hostWorkers,
                        hostExtensions,
                        HostRuntime.start(
                                new HostRuntime.Parts(
                                        store,
                                        hostTransport,
                                        peers,
                                        witnesses,
                                        checked,
                                        allListeners(),
                                        allMetrics(self),
                                        clock,
                                        hostWorkers,
                                        callbacks,
                                        coreThreads,
                                        applyThreads,
                                        stallTimeout,
                                        new MemoryBudget(memoryBytes),
                                        attributes,
                                        seed == null ? new SecureRandom().nextLong() : seed)));
            } catch (IOException | RuntimeException | Error e) { // Error: no thread available
                try {
                    store.close(); // releases the directory lock for a later start
                } catch (IOException | RuntimeException failure) {
                    e.addSuppressed(failure);
                }
                throw e;
            }
        }

        private void checkPeers(NodeId self) {
            if (!peers.nodes().contains(self)) {
                throw new IllegalArgumentException(
                        "this node, "
                                + self
                                + ", is not among the peers "
                                + peers.nodes()
                                + "; add its own address to the list");
            }
        }

        private static <T> T require(String setting, @Nullable T value) {
            if (value == null) {
                throw new IllegalArgumentException(
                        "RaftHost needs a " + setting + "; set it on the builder");
            }
            return value;
        }
    }
}
