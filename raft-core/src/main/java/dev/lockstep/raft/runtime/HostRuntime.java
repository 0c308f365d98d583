package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.LeaderBalance;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.spi.Workers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * All that runs in one host: its loops, its log writer and its groups.
 *
 * <pre>
 *   net (or core)  the transport, and cores
 *   core-n         more cores; a group stays on one loop
 *   log            appends and syncs for all groups
 *   read           reads old entries back
 *   snapshot-n     writes snapshots that are taken here; a group stays on one of them
 *   receive        stores parts of snapshots that are fetched
 *   end            completes futures that the state machine doesn't answer
 *   callbacks      runs what the user's executor for them refuses; there from the first of it on
 *   apply-n        state machines; a group stays on one of them
 * </pre>
 */
public final class HostRuntime {
    /** One large or slow snapshot leaves room for another group's, and the disk bears no more. */
    private static final int SNAPSHOT_LOOPS = 2;

    private static final String CALLBACKS = "callbacks";

    /** In nanoseconds it is a number still. */
    private static final Duration MOST_PATIENCE = Duration.ofDays(365);

    private final LogStore store;
    private final Transport transport;
    private final Workers workers;
    private final Clock clock;
    private final RaftMetrics metrics;
    private final RaftOptions options;
    private final Callbacks callbacks;
    private final HostLoops hostLoops;
    private final EventLoop logLoop;
    private final EventLoop readLoop;
    private final List<EventLoop> snapshotLoops = new ArrayList<>();
    private final EventLoop receiveLoop;
    private final EventLoop endLoop;
    private final ApplyLoops applyLoops;
    private final Placement placement;
    private final HostGroups groups;
    private final LoopWatch watch;
    private final HostInsight insight;

    /** Null until the host is closed. Written under this one's lock. */
    private volatile @Nullable Ending ending;

    /**
     * What a host is made of.
     *
     * @param callbacks where clients' futures complete; null for the loops that end them
     * @param coreLoops how many loops run cores
     * @param applyLoops how many loops run state machines
     * @param stallTimeout a loop that hasn't turned for that long is blocked
     * @param seed of everything that is drawn in this host
     */
    public record Parts(
            LogStore store,
            Transport transport,
            Peers peers,
            GroupOptions options,
            RaftListener listener,
            RaftMetrics metrics,
            Clock clock,
            Workers workers,
            @Nullable Executor callbacks,
            int coreLoops,
            int applyLoops,
            Duration stallTimeout,
            long seed) {}

    /**
     * Starts the loops and the transport.
     *
     * @throws IOException when the transport can't listen; everything started is stopped again, as
     *     it is after whatever else is thrown
     */
    public static HostRuntime start(Parts parts) throws IOException {
        Beginning beginning = new Beginning(parts.workers());
        try {
            HostRuntime started = new HostRuntime(parts, beginning);
            beginning.isOver();
            return started;
        } catch (IOException | RuntimeException | Error e) {
            beginning.giveUp(e);
            throw e;
        }
    }

    private HostRuntime(Parts parts, Beginning beginning) throws IOException {
        store = parts.store();
        transport = parts.transport();
        workers = beginning;
        clock = parts.clock();
        RecentErrors errors = new RecentErrors(clock);
        metrics = GuardedMetrics.of(parts.metrics());
        List<RaftListener> listeners = new ArrayList<>(List.of(errors, parts.listener()));
        if (metrics != RaftMetrics.NONE) {
            listeners.add(new MetricsListener(store.identity().node(), metrics));
        }
        Supplier<FlightRecorder.Span> spans = FlightRecorder::noSync;
        if (FlightRecorder.isPossible()) {
            FlightRecorder recorder = new FlightRecorder(store.identity().node());
            listeners.add(recorder);
            spans = recorder::syncBegins;
        }
        RaftListener listener = new GuardedListener(List.copyOf(listeners));
        options = parts.options().host();
        // Of two hosts, or two starts of one, no two ids may be the same, whatever seed they are
        // given.
        HostIdentity self = store.identity();
        SplittableRandom random =
                new SplittableRandom(
                        parts.seed() ^ self.incarnation().hashCode() ^ self.bootNonce());
        Map<Long, GroupHandle> open = new ConcurrentHashMap<>();
        hostLoops =
                new HostLoops(
                        store,
                        transport,
                        clock,
                        options,
                        listener,
                        metrics,
                        open::get,
                        parts.coreLoops(),
                        random.nextLong());
        logLoop = workers.loop("log");
        readLoop = workers.loop("read");
        for (int i = 0; i < SNAPSHOT_LOOPS; i++) {
            snapshotLoops.add(workers.loop("snapshot-" + i));
        }
        receiveLoop = workers.loop("receive");
        endLoop = workers.loop("end");
        Executor users = parts.callbacks();
        callbacks =
                new Callbacks(
                        endLoop::execute,
                        users == null
                                ? null
                                : new UsersExecutor(users, this::beginCallbacks, clock));
        applyLoops = new ApplyLoops(workers, parts.applyLoops(), clock);
        placement = new Placement(hostLoops.all(), applyLoops, snapshotLoops);
        LogWriter writer =
                new LogWriter(
                        store,
                        logLoop,
                        clock,
                        options.electionTimeout().toNanos(),
                        hostLoops,
                        metrics,
                        spans);
        groups =
                new HostGroups(
                        open,
                        parts.peers().nodes(),
                        parts.options(),
                        random,
                        callbacks,
                        store,
                        writer,
                        hostLoops.first(),
                        logLoop,
                        receiveLoop,
                        placement,
                        new Openings(
                                store, writer, logLoop, readLoop, receiveLoop, clock, listener));
        transport.start(store.identity(), parts.peers(), hostLoops);
        beginning.started(transport::close);
        hostLoops.start(transport.loop(), workers, writer);
        writer.start();
        watch = new LoopWatch(clock, parts.stallTimeout(), listener);
        insight = new HostInsight(hostLoops, writer, errors, watch, open.values(), () -> ending);
        if (workers.canStall()) {
            watchLoops(parts.stallTimeout().toNanos());
        }
    }

    /**
     * A stuck state machine or disk holds up what needs it, of which {@link HostInsight#health}
     * tells, but a restart of the process mends no disk, and a state machine may restore a large
     * snapshot. Writing a snapshot takes its time anyway, so those loops aren't watched.
     */
    private void watchLoops(long stallNanos) {
        hostLoops.all().forEach(each -> watch.add(each.name(), each.loop(), true));
        watch.add("end", endLoop, true);
        watch.add("log", logLoop, false);
        watch.add("read", readLoop, false);
        applyLoops.watch(watch, endLoop, stallNanos);
        watch.start(endLoop);
    }

    private EventLoop beginCallbacks() {
        EventLoop loop = workers.loop(CALLBACKS);
        if (workers.canStall()) {
            watch.add(CALLBACKS, loop, false);
        }
        return loop;
    }

    public HostGroups groups() {
        return groups;
    }

    public HostInsight insight() {
        return insight;
    }

    public HostIdentity identity() {
        return store.identity();
    }

    /** Hands over leaderships that others should have. */
    public CompletableFuture<LeaderBalance> balanceLeaders() {
        return ending != null
                ? CompletableFuture.failedFuture(
                        new NotDone(
                                NotDone.Reason.CLOSED,
                                "this host is closed, and leads no group any more"))
                : new Balancing(identity().node(), hostLoops.first(), insight.groups(), callbacks)
                        .begin(options.electionTimeout().toNanos() / 2);
    }

    /**
     * Stops everything, and waits for it, unless it is called in one of its loops. What was
     * acknowledged is durable; what was accepted may end, and what waits then ends as not done or
     * unknown. Whoever calls it again waits for the same end.
     *
     * @throws IOException when something is stuck, by name, or the log's files can't be closed
     */
    public void close(Duration atMost) throws IOException {
        Duration patience = atMost.compareTo(MOST_PATIENCE) < 0 ? atMost : MOST_PATIENCE;
        Ending end = ending(patience.dividedBy(2));
        if (!isInOwnLoop() && !end.inLoop()) {
            end.await(patience);
        }
    }

    /** Begins it, unless that was done before. */
    private Ending ending(Duration patience) {
        Ending begun;
        List<GroupHandle> open;
        synchronized (this) {
            if (ending != null) {
                return ending;
            }
            begun = new Ending(store.identity().node(), workers);
            ending = begun;
            open = groups.close();
        }
        watch.close();
        applyLoops.close();
        // First those that write to the disk and post to the host's loop. State machines and what
        // depends on futures are the user's, and may be stuck.
        begun.then("close", () -> leaveSoon(patience.dividedBy(2)))
                .then("log", logLoop::close)
                .then("read", readLoop::close);
        for (int i = 0; i < snapshotLoops.size(); i++) {
            begun.then("snapshot-" + i, snapshotLoops.get(i)::close);
        }
        begun.then("receive", receiveLoop::close);
        hostLoops.others().forEach(each -> begun.then(each.name(), each.loop()::close));
        HostLoop first = hostLoops.first();
        begun.then(first.name(), transport::close)
                .then(first.name(), first.loop()::close)
                .then("close", groups::endRemovals)
                .then("close", store::close)
                .thenDiskIsFree()
                .then("close", metrics::hostClosed);
        applyLoops.all().forEach(each -> begun.then(each.name(), each.loop()::close));
        begun.then("end", endLoop::close).then(CALLBACKS, callbacks::close);
        begun.begin(open, first, patience);
        return begun;
    }

    /** All groups are closed, and whoever waits for a state machine that is stuck is to hear it. */
    private void leaveSoon(Duration patience) {
        EventLoop.Cancellation unusedTimer =
                endLoop.at(clock.nanoTime() + patience.toNanos(), placement::endWaiting);
    }

    private boolean isInOwnLoop() {
        return hostLoops.first().loop().inLoop()
                || callbacks.inLoop()
                || ownLoops().stream().anyMatch(EventLoop::inLoop);
    }

    private List<EventLoop> ownLoops() {
        List<EventLoop> all = new ArrayList<>(List.of(logLoop, readLoop, receiveLoop, endLoop));
        hostLoops.others().forEach(each -> all.add(each.loop()));
        all.addAll(snapshotLoops);
        applyLoops.all().forEach(each -> all.add(each.loop()));
        return all;
    }
}
