package dev.lockstep.raft.node;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.LeaderBalance;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.runtime.HostInspector;
import dev.lockstep.raft.runtime.HostRuntime;
import dev.lockstep.raft.runtime.opening.GroupCensus;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.PortCertificates;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.ResourceUse;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.spi.Workers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The methods with which a running {@link RaftHost} is monitored and operated, and which services
 * such as the admin endpoint build on. {@code RaftHost} is the only subclass. Thread-safe.
 */
public abstract class HostOperations {
    final HostRuntime runtime;
    final Workers workers;
    final List<HostExtension> extensions;
    final Map<String, GroupManager> managers = new ConcurrentSkipListMap<>();

    HostOperations(HostRuntime runtime, Workers workers, List<HostExtension> extensions) {
        this.runtime = runtime;
        this.workers = workers;
        this.extensions = extensions;
    }

    // ---- identity and attributes ----

    /** Returns this host's identity in the current boot. */
    public HostIdentity identity() {
        return runtime.identity();
    }

    /** Returns the nodes that were configured as this host's peers, connected or not. */
    public List<NodeId> peers() {
        return runtime.groups().peers();
    }

    /**
     * Returns the {@linkplain HostSettings#zone zone} of a host, which may be this one. Does not
     * block. An unreachable host keeps its last known zone.
     *
     * @return empty if the host names no zone, or has never been heard of
     */
    public Optional<String> zone(NodeId node) {
        return Optional.ofNullable(runtime.attributes().capabilities().zone(node));
    }

    /**
     * Sets an attribute of this host, such as an address, and sends it to all other hosts in the
     * background. Attributes are not persisted.
     *
     * <p>Lockstep reads {@code admin} (a URL without a path), {@code client} ({@code host:port})
     * and {@code application-version} (a whole number). A value of that form replaces Lockstep's.
     * With any other, Lockstep keeps using its own. Both cases log a warning.
     *
     * @param key the attribute's name
     * @param value the value, or an empty string to remove the attribute
     * @throws IllegalArgumentException if the key is empty or one of Lockstep's own that start with
     *     {@code lockstep.}, or the host would exceed 32 attributes or 2,048 bytes of UTF-8 keys
     *     and values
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
     * Asks the other hosts which groups they store. Waits up to two election timeouts for each
     * reply, so do not call it from a listener, a callback or a state machine.
     *
     * @throws InterruptedException if the thread is interrupted while it waits
     */
    public ClusterGroups clusterGroups() throws InterruptedException {
        GroupCensus.Result result = runtime.census().take();
        return new ClusterGroups(result.hosts(), result.silent());
    }

    // ---- status and health ----

    /** Returns this host's current status. Does not block, but visits every group. */
    public HostStatus status() {
        return HostStatus.of(runtime.identity(), runtime.inspector(), memory());
    }

    /**
     * Returns the {@link Fault.Code#JVM_ERROR} that has stopped this host, if any. Does not block.
     *
     * @since 0.10
     */
    public Optional<Fault> failure() {
        return Optional.ofNullable(runtime.inspector().hostFailure());
    }

    /** Checks liveness and readiness. Equivalent to {@link #health(long) health(10_000)}. */
    public HostHealth health() {
        return health(HostInspector.MAX_UNAPPLIED);
    }

    /**
     * Checks liveness and readiness without blocking. The host is ready when all of its groups are,
     * which is the condition that a rolling restart must wait for. A host without groups is also
     * ready, so open the groups before you serve probes. While the host serves other groups, a
     * replica that it is receiving for the first time, or that has been removed, does not count.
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
        HostHealth health =
                HostHealth.of(
                        runtime.inspector()
                                .health(
                                        maxUnapplied,
                                        group -> required.test(group.name()),
                                        this::isOptional));
        List<String> notReady = new ArrayList<>(health.notReady());
        for (GroupManager manager : managers.values()) {
            String reason = manager.notReady();
            if (reason != null) {
                notReady.add(reason);
            }
        }
        return new HostHealth(health.notLive(), notReady, health.pending());
    }

    private boolean isOptional(GroupId group) {
        for (GroupManager manager : managers.values()) {
            if (manager.isOptional(group.name())) {
                return true;
            }
        }
        return false;
    }

    /**
     * Runs this host's health checks. The command line, the dashboard, Spring's Actuator and the
     * metrics all show this list. Visits every group, and waits up to a second for each volume, so
     * do not call it from a listener, a callback or a state machine.
     *
     * @return at least one finding for each of {@link HostFinding#CHECKS}, the worst first
     */
    public List<HostFinding> findings() {
        return runtime.findings().collect(null);
    }

    /**
     * Runs the checks of {@link #findings()} without calling one source. A running host omits the
     * checks that have no finding then. Like that method, this one must not be called by a source.
     *
     * @param source the very object that was passed to {@link #reportFindings}
     * @since 0.10
     */
    public List<HostFinding> findingsWithout(Supplier<List<HostFinding>> source) {
        return runtime.findings().collect(Objects.requireNonNull(source, "source"));
    }

    /**
     * Returns the longest time for which a scheduled command has been due in a group that this host
     * leads, or zero. Only time under the current leader counts. A state machine that throws when
     * asked for that command counts as having one due. Does not block, but visits every group.
     */
    public Duration timersOverdue() {
        return runtime.findings().timersOverdue();
    }

    /**
     * Returns the resources that this host's groups and clients share, each with the owners that
     * hold the most. Does not block, but visits every group.
     */
    public List<ResourceUse> resources() {
        return runtime.resources().collect();
    }

    /**
     * Returns the space on the volumes of the storage; empty if it does not tell.
     *
     * @throws IOException if a volume is missing, or does not respond within a second
     */
    public List<LogStore.Volume> volumes() throws IOException {
        return runtime.findings().volumes();
    }

    /** Returns the certificates of the transport and of each reported port that uses TLS. */
    public List<PortCertificates> certificates() {
        return runtime.findings().certificates();
    }

    // ---- leadership ----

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

    /** Returns whether a {@link #drain} is in effect. */
    public boolean isDraining() {
        return runtime.drain().isDraining();
    }

    // ---- options ----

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

    // ---- for services that run on the host ----

    /** Returns this host's extension of a type, or {@code null} if it has none. */
    public <T extends HostExtension> @Nullable T extension(Class<T> type) {
        return extensions.stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElse(null);
    }

    /** Returns the {@linkplain RaftHost#manage attached managers} of a type, sorted by name. */
    public <T extends GroupManager> List<T> managers(Class<T> type) {
        return managers.values().stream().filter(type::isInstance).map(type::cast).toList();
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

    /** Returns the transport, for inspection. The host owns it: do not send on it or close it. */
    public Transport transport() {
        return runtime.transport();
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
     * Adds the findings of a service that runs on this host to {@link #findings()}.
     *
     * @param source is called on any thread, and must not block. If it throws, that is listed as a
     *     check that could not run
     * @return the action that removes the source
     */
    public Runnable reportFindings(Supplier<List<HostFinding>> source) {
        return runtime.findings().addSource(source);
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

    <T> CompletableFuture<T> call(Supplier<CompletableFuture<T>> operation) {
        return workers.call(() -> runtime.failStop().call(operation));
    }
}
