package dev.lockstep.raft.runtime;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.LeaderBalance;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.runtime.apply.SessionMemory;
import dev.lockstep.raft.runtime.balance.HostDrain;
import dev.lockstep.raft.runtime.balance.LeaderBalancer;
import dev.lockstep.raft.runtime.capability.AttributeExchange;
import dev.lockstep.raft.runtime.capability.CapabilityRecorder;
import dev.lockstep.raft.runtime.capability.CapabilityTable;
import dev.lockstep.raft.runtime.capability.HostAttributes;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.group.MemoryReport;
import dev.lockstep.raft.runtime.health.Refusals;
import dev.lockstep.raft.runtime.log.GroupCommitWriter;
import dev.lockstep.raft.runtime.loop.ApplicationExecutor;
import dev.lockstep.raft.runtime.loop.Callbacks;
import dev.lockstep.raft.runtime.loop.FailStop;
import dev.lockstep.raft.runtime.loop.LoopWatch;
import dev.lockstep.raft.runtime.loop.SerialPool;
import dev.lockstep.raft.runtime.loop.Threads;
import dev.lockstep.raft.runtime.loop.Watchdog;
import dev.lockstep.raft.runtime.monitor.FlightRecorder;
import dev.lockstep.raft.runtime.monitor.GuardedListener;
import dev.lockstep.raft.runtime.monitor.GuardedMetrics;
import dev.lockstep.raft.runtime.monitor.MetricsListener;
import dev.lockstep.raft.runtime.monitor.RecentErrors;
import dev.lockstep.raft.runtime.monitor.ResourceReports;
import dev.lockstep.raft.runtime.opening.FounderCheck;
import dev.lockstep.raft.runtime.opening.GroupCensus;
import dev.lockstep.raft.runtime.opening.GroupOpener;
import dev.lockstep.raft.runtime.opening.GroupOptions;
import dev.lockstep.raft.runtime.opening.HostGroups;
import dev.lockstep.raft.runtime.opening.LoopPlacement;
import dev.lockstep.raft.runtime.opening.OptionChanger;
import dev.lockstep.raft.runtime.opening.UnlistedHosts;
import dev.lockstep.raft.runtime.queue.ApplyLoops;
import dev.lockstep.raft.runtime.queue.QueryLoops;
import dev.lockstep.raft.runtime.replica.Replica;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.runtime.witness.GroupNames;
import dev.lockstep.raft.runtime.witness.WitnessCheck;
import dev.lockstep.raft.runtime.witness.WitnessGroups;
import dev.lockstep.raft.runtime.witness.WitnessList;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.spi.Workers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Assembles, starts and stops a host's loops, log writer and groups. The loops are:
 *
 * <pre>
 *   net (or core)  the transport and the first core loop
 *   core-n         further core loops; a group stays on one
 *   log            appends and syncs for all groups
 *   read           reads uncached entries and outgoing snapshot chunks
 *   snapshot-n     writes local snapshots; runs one task of a group at a time
 *   receive        stores incoming snapshot chunks
 *   end            the completion loop, for results not from the local state machine
 *   callbacks      started on demand, for callbacks that the application's executor rejects
 *   apply-n        state machines
 *   query-n        started on demand, for prepared queries
 *   watchdog       reports a JVM error that has stopped the host
 * </pre>
 */
public final class HostRuntime {
    /** Two, so that one slow snapshot does not block all groups. More would overload the disk. */
    private static final int SNAPSHOT_LOOPS = 2;

    private static final String CALLBACKS = "callbacks";

    /** Caps the close timeout, so that it fits a {@code long} in nanoseconds. */
    private static final Duration MAX_CLOSE_TIMEOUT = Duration.ofDays(365);

    private final LogStore store;
    private final Transport transport;
    private final Workers workers;
    private final Clock clock;
    private final RaftMetrics metrics;
    private final OptionChanger optionChanger;
    private final MemoryBudget memory;
    private final RaftListener listener;
    private final WitnessCheck witnessCheck;
    private final UnlistedHosts unlisted;
    private final Refusals refusals;
    private final CapabilityTable capabilities;
    private final GroupCommitWriter writer;
    private final Map<Long, GroupHandle> open = new ConcurrentHashMap<>();
    private final ResourceReports resources = new ResourceReports();
    private final Callbacks callbacks;
    private final CoreLoops hostLoops;
    private final EventLoop logLoop;
    private final EventLoop readLoop;
    private final SerialPool snapshotLoops;
    private final EventLoop receiveLoop;
    private final EventLoop completionLoop;
    private final ApplyLoops applyLoops;
    private final QueryLoops queryLoops;
    private final LoopPlacement placement;
    private final HostGroups groups;
    private final WitnessGroups witnesses;
    private final GroupCensus census;
    private final AttributeExchange attributes;
    private final HostDrain drain;
    private final LoopWatch watch;
    private final HostInspector inspector;
    private final HostFindings findings;
    private final FailStop failStop = new FailStop();
    private final Watchdog watchdog = new Watchdog(failStop);

    /** Whether a failure has halted the groups, so that shutdown must not wait for them. */
    private volatile boolean halted;

    /** Null until shutdown starts. Written under this object's lock. */
    private volatile @Nullable HostShutdown shutdown;

    /**
     * The components and settings of a host.
     *
     * @param callbacks completes clients' futures; null to complete them on the host's loops
     * @param coreLoops the number of core loops
     * @param applyLoops the number of shared apply threads
     * @param stallTimeout the time without progress after which a loop counts as stalled
     * @param seed the seed for all randomness in the host
     */
    public record Parts(
            LogStore store,
            Transport transport,
            Peers peers,
            WitnessList witnesses,
            GroupOptions options,
            RaftListener listener,
            RaftMetrics metrics,
            Clock clock,
            Workers workers,
            @Nullable Executor callbacks,
            int coreLoops,
            int applyLoops,
            Duration stallTimeout,
            MemoryBudget memory,
            HostAttributes attributes,
            long seed) {}

    /**
     * Starts the loops and the transport. On any failure, stops everything that it started.
     *
     * @throws IOException if the transport cannot listen
     */
    public static HostRuntime start(Parts parts) throws IOException {
        StartupRollback rollback = new StartupRollback(parts.workers());
        try {
            HostRuntime runtime = new HostRuntime(parts, rollback);
            runtime.startCoreLoops(parts.peers(), rollback);
            runtime.startWatchdog(parts.stallTimeout(), rollback);
            rollback.commit();
            return runtime;
        } catch (IOException | RuntimeException | Error e) {
            rollback.rollBack(e);
            throw e;
        }
    }

    /** Creates the components. No message arrives and no core loop runs yet. */
    private HostRuntime(Parts parts, Workers workers) {
        this.workers = workers;
        store = parts.store();
        transport = parts.transport();
        clock = parts.clock();
        memory = parts.memory();
        metrics = GuardedMetrics.of(parts.metrics());
        HostIdentity self = store.identity();
        NodeId node = self.node();
        refusals = new Refusals(clock);
        witnessCheck = new WitnessCheck(parts.witnesses(), node);
        unlisted =
                new UnlistedHosts(
                        node,
                        parts.peers(),
                        transport,
                        this::lookUp,
                        nodes -> attributes().advertiseUnresolved(nodes));
        RecentErrors errors = new RecentErrors(clock);
        FlightRecorder flight = FlightRecorder.isAvailable() ? new FlightRecorder(node) : null;
        listener = newListener(parts.listener(), errors, flight);
        // Request IDs must differ between hosts and between restarts, even with the same seed.
        SplittableRandom random =
                new SplittableRandom(
                        parts.seed() ^ self.incarnation().hashCode() ^ self.bootNonce());

        hostLoops = newCoreLoops(parts, random.nextLong());
        CoreLoop first = hostLoops.first();
        logLoop = guardedLoop("log");
        readLoop = guardedLoop("read");
        snapshotLoops = new SerialPool(SNAPSHOT_LOOPS, i -> observedLoop("snapshot-" + i));
        first.snapshotTurns().onStuck(snapshotLoops::widen);
        first.hashTurns().onStuck(snapshotLoops::widen);
        receiveLoop = guardedLoop("receive");
        completionLoop = observedLoop("end");
        callbacks = newCallbacks(parts.callbacks());
        queryLoops = new QueryLoops(this::observedLoop, parts.applyLoops());
        applyLoops = new ApplyLoops(this::guardedLoop, parts.applyLoops(), queryLoops, clock);
        placement = new LoopPlacement(hostLoops.replicas(), applyLoops, snapshotLoops);

        LogEventRouter logEvents = new LogEventRouter(hostLoops, store, listener);
        long timeoutNanos = parts.options().host().electionTimeout().toNanos();
        Supplier<FlightRecorder.Span> spans =
                flight == null ? FlightRecorder::noSync : flight::syncBegins;
        writer =
                new GroupCommitWriter(
                        store, logLoop, clock, timeoutNanos, logEvents, metrics, spans);
        capabilities = new CapabilityTable(node);
        CapabilityRecorder recorder = new CapabilityRecorder(capabilities, store, logLoop, clock);
        recorder.load();
        attributes = new AttributeExchange(first, self, parts.attributes(), capabilities, recorder);

        Collection<GroupHandle> all = open.values();
        SessionMemory sessions = new SessionMemory(memory::limitBytes, capabilities::capabilities);
        groups = newGroups(parts, sessions, random);
        GroupNames names = new GroupNames(first, self, open);
        witnesses =
                new WitnessGroups(
                        parts.witnesses(), node, witnessCheck, groups, open, first, names);
        census = new GroupCensus(first, store, parts.peers().nodes(), all);
        resources.add(new StoredResources(store, sessions, first.snapshotTurns(), all));
        Runnable unusedRemoval = resources.add(() -> MemoryReport.of(memory, all));
        optionChanger =
                new OptionChanger(
                        parts.options(),
                        all,
                        memory,
                        store.snapshots(),
                        first.failureDetector(),
                        attributes);
        drain = new HostDrain(node, hostLoops.all(), all, callbacks);
        watch = new LoopWatch(clock, parts.stallTimeout(), listener);
        inspector = newInspector(logEvents, errors);
        findings = newFindings();
    }

    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    private RaftListener newListener(
            RaftListener application, RecentErrors errors, @Nullable FlightRecorder flight) {
        boolean hasGroups = !store.replicas().isEmpty();
        RoleQueries roles = new RoleQueries(identity(), open, this::firstLoop, hasGroups);
        List<RaftListener> all =
                new ArrayList<>(List.of(errors, application, witnessCheck, roles, unlisted));
        if (metrics != RaftMetrics.NONE) {
            all.add(new MetricsListener(identity().node(), metrics));
        }
        if (flight != null) {
            all.add(flight);
        }
        return new GuardedListener(List.copyOf(all), new Object());
    }

    private CoreLoops newCoreLoops(Parts parts, long seed) {
        return new CoreLoops(
                identity(),
                transport,
                clock,
                parts.options().host(),
                listener,
                metrics,
                memory,
                open::get,
                parts.coreLoops(),
                seed);
    }

    private EventLoop guardedLoop(String name) {
        return failStop.guard(workers.loop(name));
    }

    private EventLoop observedLoop(String name) {
        return failStop.observe(workers.loop(name));
    }

    private Callbacks newCallbacks(@Nullable Executor application) {
        ApplicationExecutor executor =
                application == null
                        ? null
                        : new ApplicationExecutor(
                                application, this::startFallbackLoop, clock, failStop);
        return new Callbacks(completionLoop::execute, executor, failStop, memory);
    }

    private HostGroups newGroups(Parts parts, SessionMemory sessions, SplittableRandom random) {
        GroupOptions options = parts.options();
        Replica.Host host =
                new Replica.Host(
                        store,
                        readLoop,
                        receiveLoop,
                        sessions,
                        options.autopilot(),
                        capabilities::zone,
                        capabilities,
                        unlisted::dialIfResolved);
        return new HostGroups(
                open,
                parts.peers().nodes(),
                new FounderCheck(
                        parts.peers().nodes(),
                        store,
                        unlisted,
                        () -> firstLoop().peers().connected(),
                        capabilities::hasSeen),
                options,
                random,
                callbacks,
                store,
                writer,
                firstLoop(),
                logLoop,
                receiveLoop,
                placement,
                attributes,
                new GroupOpener(host, writer, logLoop, clock, listener, options::applyChanges));
    }

    private HostInspector newInspector(LogEventRouter logEvents, RecentErrors errors) {
        return new HostInspector(
                identity().node(),
                hostLoops,
                logEvents,
                writer,
                errors,
                watch,
                failStop,
                witnessCheck,
                open.values(),
                () -> shutdown);
    }

    private HostFindings newFindings() {
        return new HostFindings(
                store,
                transport,
                clock,
                inspector,
                optionChanger,
                refusals,
                capabilities,
                witnessCheck,
                unlisted::lookUpMembers);
    }

    /** Starts the transport first, because it may lend its loop. */
    private void startCoreLoops(Peers peers, StartupRollback rollback) throws IOException {
        TransportReceiver receiver =
                new TransportReceiver(
                        hostLoops,
                        attributes,
                        witnesses,
                        census,
                        store,
                        writer.faults(),
                        memory,
                        refusals,
                        listener,
                        // A simulated network has no handshake.
                        workers.canStall());
        transport.start(identity(), peers, new GuardedReceiver(receiver, failStop));
        rollback.started(transport::close);
        EventLoop lent = transport.loop();
        hostLoops.start(lent == null ? null : failStop.guard(lent), this::guardedLoop, writer);
        writer.start();
    }

    private void startWatchdog(Duration stallTimeout, StartupRollback rollback) {
        NodeId node = identity().node();
        Runnable report = new FailureReporter(node, failStop, groups, listener, this::groupsHalted);
        if (workers.canStall()) {
            watchLoops(stallTimeout.toNanos());
            rollback.started(watchdog::close);
            watchdog.start(node, report);
        } else {
            watchdog.startWithoutThread(report);
        }
    }

    private void groupsHalted() {
        watch.close();
        applyLoops.close();
        drain.close();
        halted = true;
        HostShutdown end = shutdown;
        if (end != null) {
            end.skipGroups();
        }
    }

    public FailStop failStop() {
        return failStop;
    }

    /** A resolver may hang, so it gets a thread for which nothing waits. */
    private void lookUp(Runnable task) {
        if (workers.canStall()) {
            Threads.startDaemon("lockstep-" + store.identity().node() + "-addresses", task);
        } else {
            task.run();
        }
    }

    private CoreLoop firstLoop() {
        return hostLoops.first();
    }

    /**
     * Starts stall detection. Only the core and completion loops affect liveness: a restart does
     * not repair a disk, and a state machine may be restoring a large snapshot. {@link
     * HostInspector#health} reports those stalls as not ready. Snapshot and query loops are
     * expected to be slow and are not watched.
     */
    private void watchLoops(long stallNanos) {
        hostLoops.all().forEach(each -> watch.add(each.name(), each.loop(), true));
        watch.add("end", completionLoop, true);
        watch.add("log", logLoop, false);
        watch.add("read", readLoop, false);
        // The callback that blocks an apply thread may be blocking the completion loop too.
        applyLoops.watch(watch, hostLoops.first().loop(), stallNanos);
        watch.start(completionLoop);
    }

    private EventLoop startFallbackLoop() {
        EventLoop loop = observedLoop(CALLBACKS);
        if (workers.canStall()) {
            watch.add(CALLBACKS, loop, false);
        }
        return loop;
    }

    public AttributeExchange attributes() {
        return attributes;
    }

    public Clock clock() {
        return clock;
    }

    public RaftMetrics metrics() {
        return metrics;
    }

    public ResourceReports resources() {
        return resources;
    }

    public MemoryBudget memory() {
        return memory;
    }

    public Transport transport() {
        return transport;
    }

    public OptionChanger options() {
        return optionChanger;
    }

    public HostFindings findings() {
        return findings;
    }

    public HostDrain drain() {
        return drain;
    }

    public HostGroups groups() {
        return groups;
    }

    public WitnessGroups witnesses() {
        return witnesses;
    }

    public GroupCensus census() {
        return census;
    }

    public HostInspector inspector() {
        return inspector;
    }

    public HostIdentity identity() {
        return store.identity();
    }

    /** Transfers the leaderships that exceed this host's even share. */
    public CompletableFuture<LeaderBalance> balanceLeaders() {
        return shutdown != null
                ? ManagedFuture.failed(
                        new NotDone(
                                NotDone.Reason.CLOSED,
                                "this host is closed and no longer leads any group"))
                : new LeaderBalancer(
                                identity().node(), hostLoops.first(), inspector.groups(), callbacks)
                        .start(hostLoops.first().failureDetector().electionTimeoutNanos() / 2);
    }

    /**
     * Shuts down the host and waits for it, unless called on one of its loops. Acknowledged writes
     * are durable. Accepted requests get time to complete, and then fail as not done or unknown.
     * Repeated calls wait for the same shutdown.
     *
     * @throws IOException if a loop is stuck or the log store cannot be closed
     */
    public void close(Duration atMost) throws IOException {
        Duration timeout = atMost.compareTo(MAX_CLOSE_TIMEOUT) < 0 ? atMost : MAX_CLOSE_TIMEOUT;
        HostShutdown end = failStop.call(() -> shutdown(timeout.dividedBy(2)));
        if (halted) {
            end.skipGroups();
        }
        if (!isInOwnLoop() && !end.inLoop()) {
            end.await(timeout);
        }
    }

    /** Returns the shutdown, starting it on the first call. */
    private HostShutdown shutdown(Duration timeout) {
        HostShutdown sequence;
        List<GroupHandle> closing;
        synchronized (this) {
            if (shutdown != null) {
                return shutdown;
            }
            closing = groups.close();
            watch.close();
            applyLoops.close();
            drain.close();
            sequence = planShutdown(timeout);
            shutdown = sequence;
        }
        if (!failStop.hasFailed()) {
            attributes.announceShutdown();
            sequence.start(closing, hostLoops.first(), timeout, failStop);
        }
        return sequence;
    }

    /** If no thread can be started, stops the host abruptly, which frees the watchdog's thread. */
    private EventLoop startShutdownLoop() {
        try {
            return workers.loop("close");
        } catch (OutOfMemoryError e) {
            EventLoop spare = watchdog.loop();
            if (spare == null) {
                throw e;
            }
            failStop.fail(e);
            return spare;
        }
    }

    private HostShutdown planShutdown(Duration timeout) {
        HostShutdown sequence =
                new HostShutdown(store.identity().node(), workers, startShutdownLoop());
        // First close the loops that use the disk and post to the core loops. State machines and
        // callbacks come last, because they are application code and may be stuck.
        sequence.then("close", () -> scheduleReleaseTimeout(timeout.dividedBy(2)))
                .then("log", logLoop::close)
                .then("read", readLoop::close);
        snapshotLoops.stopGrowing();
        for (int i = 0; i < snapshotLoops.loops().size(); i++) {
            sequence.then("snapshot-" + i, snapshotLoops.loops().get(i)::close);
        }
        sequence.then("receive", receiveLoop::close);
        hostLoops.others().forEach(each -> sequence.then(each.name(), each.loop()::close));
        CoreLoop first = hostLoops.first();
        sequence.then(first.name(), transport::close)
                .then(first.name(), first.loop()::close)
                .then("close", groups::expireRemovals)
                .then("close", store::close)
                .thenMarkStorageClosed()
                .then("close", groups::forgetRemaining)
                .then("close", metrics::hostClosed);
        // Reads that are still being drained may start more query loops.
        for (int i = 0; i < queryLoops.maxLoops(); i++) {
            int number = i;
            sequence.then(QueryLoops.name(number), () -> queryLoops.close(number));
        }
        applyLoops.all().forEach(each -> sequence.then(each.name(), each.loop()::close));
        sequence.then("end", completionLoop::close)
                .then("watchdog", watchdog::close)
                .then(CALLBACKS, callbacks::close)
                .then("close", first.hostLog().summary()::flush)
                .then("close", () -> LifecycleLog.stopped(store.identity()));
        return sequence;
    }

    /** Schedules the failure of futures that still wait for a stuck state machine. */
    private void scheduleReleaseTimeout(Duration timeout) {
        EventLoop.Cancellation unusedTimer =
                completionLoop.at(
                        clock.nanoTime() + timeout.toNanos(), placement::failPendingReleases);
    }

    private boolean isInOwnLoop() {
        return hostLoops.first().loop().inLoop()
                || callbacks.inFallbackLoop()
                || watchdog.inLoop()
                || queryLoops.inLoop()
                || ownLoops().stream().anyMatch(EventLoop::inLoop);
    }

    private List<EventLoop> ownLoops() {
        List<EventLoop> all =
                new ArrayList<>(List.of(logLoop, readLoop, receiveLoop, completionLoop));
        hostLoops.others().forEach(each -> all.add(each.loop()));
        all.addAll(snapshotLoops.loops());
        applyLoops.all().forEach(each -> all.add(each.loop()));
        return all;
    }
}
