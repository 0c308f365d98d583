package dev.lockstep.raft.node;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.runtime.capability.HostAttributes;
import dev.lockstep.raft.runtime.witness.WitnessList;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.Workers;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The optional settings of a {@link RaftHost.Builder}, which is the only subclass. */
public abstract class HostSettings {
    /** Several threads for each CPU of the largest servers. */
    private static final int MAX_THREADS = 4096;

    /** The largest heap of any collector, ZGC's. */
    private static final long MAX_MEMORY_BYTES = 16L << 40;

    private static final Duration MIN_STALL_TIMEOUT = Duration.ofMillis(10);

    WitnessList witnesses = new WitnessList(List.of());
    RaftOptions options = RaftOptions.defaults();
    final Map<GroupId, RaftOptions> groupOptions = new TreeMap<>();
    Function<String, @Nullable RaftOptions> optionsLookup = group -> null;
    RaftListener listener = new RaftListener() {};
    HostAttributes attributes = HostAttributes.NONE;
    RaftMetrics metrics = RaftMetrics.NONE;
    final Map<Class<?>, HostExtension> extensions = new LinkedHashMap<>();
    Clock clock = Clock.SYSTEM;
    @Nullable Workers workers;
    @Nullable Executor callbacks;
    @Nullable Long seed;
    @Nullable AutopilotOptions autopilot;
    boolean sharedMembership;
    List<NodeId> founders = List.of();
    boolean join;
    int coreThreads = (Runtime.getRuntime().availableProcessors() + 1) / 2;
    int applyThreads = Math.max(2, Runtime.getRuntime().availableProcessors());
    Duration stallTimeout = Duration.ofSeconds(1);
    long memoryBytes = MemoryBudget.defaultLimitBytes();

    HostSettings() {}

    abstract RaftHost.Builder self();

    // ---- groups and members ----

    /**
     * Sets the timeouts and limits of this host's groups. Default: {@link RaftOptions#defaults}.
     */
    public RaftHost.Builder options(RaftOptions options) {
        this.options = options;
        return self();
    }

    /**
     * Sets the options of one group, in place of the host's {@link #options}. Derive them from the
     * host's using {@link RaftOptions#with}.
     *
     * <p>{@link RaftHost.Builder#start} refuses them if {@code hostCacheBytes} or {@code
     * hostPendingBytes} differs from the host's, if {@code sleepAfter} is set and {@code
     * electionTimeout} differs from the host's, or if messages would be too large for the
     * transport.
     */
    public RaftHost.Builder groupOptions(String group, RaftOptions options) {
        groupOptions.put(GroupId.of(group), Objects.requireNonNull(options, "options"));
        return self();
    }

    /**
     * Sets the options of groups whose names are not known in advance. Options set by {@link
     * #groupOptions(String, RaftOptions)} take precedence, and the same rules apply: opening a
     * group that breaks one throws {@link IllegalArgumentException}.
     *
     * @param lookup called with the group's name by the thread that opens it; returns {@code null}
     *     for the host's options
     */
    public RaftHost.Builder groupOptions(Function<String, @Nullable RaftOptions> lookup) {
        optionsLookup = Objects.requireNonNull(lookup, "lookup");
        return self();
    }

    /**
     * Names the initial voters of the groups that are opened without a list of their own. Give all
     * hosts the same names, and keep them when the cluster grows. Any other host waits to be added,
     * unless {@link #join} is set. Default: all peers, or none with {@code join}.
     *
     * @throws IllegalArgumentException if a name is not a valid {@link NodeId}
     * @since 0.10
     */
    public RaftHost.Builder founders(String... nodes) {
        founders = Arrays.stream(nodes).map(NodeId::of).distinct().toList();
        return self();
    }

    /**
     * Makes {@link RaftHost#open(String, StateMachine)} ask for a vote if the replica is empty and
     * the group exists without this host. Only {@link #founders} then bootstrap. Unlike with {@link
     * RaftHost#join}, a removed member that still has its data stays out. Default: false.
     *
     * @since 0.10
     */
    public RaftHost.Builder join(boolean join) {
        this.join = join;
        return self();
    }

    /**
     * Names the peers that are {@linkplain RaftHost#openWitness(String) witnesses} of every group.
     * Give all hosts the same list. A listed host opens the other hosts' groups by itself, and its
     * {@code open} and {@code join} methods throw {@link IllegalStateException}. The members of
     * existing groups do not change. Default: none.
     *
     * <p>{@link RaftHost.Builder#start} fails unless the witnesses are fewer than the other peers,
     * or if this host is listed and stores a full replica.
     *
     * @throws IllegalArgumentException if a name is not a valid {@link NodeId}
     */
    public RaftHost.Builder witnesses(String... nodes) {
        witnesses = new WitnessList(Arrays.stream(nodes).map(NodeId::of).toList());
        return self();
    }

    /**
     * Declares that every host runs every group that is opened without a list of initial voters. A
     * group that is added later is then bootstrapped by the current voters of the existing groups,
     * whatever their peers, and whether they call {@link RaftHost#open(String, StateMachine) open}
     * or {@link RaftHost#join join}. Set it on all hosts. Default: false.
     *
     * <p>Do not set it if hosts {@code join} groups that live on other hosts: while those are
     * unreachable, such a group would be taken for a new one.
     */
    public RaftHost.Builder sharedMembership(boolean shared) {
        sharedMembership = shared;
        return self();
    }

    /** Enables the autopilot for all groups of this host. Default: off. */
    public RaftHost.Builder autopilot(AutopilotOptions options) {
        autopilot = Objects.requireNonNull(options, "options");
        return self();
    }

    // ---- what other hosts learn ----

    /**
     * Advertises the highest version of the application's commands and snapshots that this host
     * supports. Default: none, which counts as 0.
     *
     * @throws IllegalArgumentException if the version is less than 1
     * @see RaftGroup#lowestApplicationVersion
     */
    public RaftHost.Builder applicationVersion(int version) {
        attributes = attributes.withApplicationVersion(version);
        return self();
    }

    /**
     * Names the zone whose hosts may fail together, such as an availability zone or a rack.
     * Lockstep reports the groups that would not survive the loss of one zone, and the autopilot
     * chooses standbys by zone. Default: none.
     *
     * @throws IllegalArgumentException unless the name has 1 to 64 characters from {@code A-Z a-z
     *     0-9 . _ -}
     */
    public RaftHost.Builder zone(String name) {
        attributes = attributes.withZone(name);
        return self();
    }

    /** Sets an initial attribute, as {@link RaftHost#advertise} does. Default: none. */
    public RaftHost.Builder advertise(String key, String value) {
        attributes = attributes.with(key, value);
        return self();
    }

    // ---- monitoring ----

    /** Sets the listener for events of the host and its groups. Default: none. */
    public RaftHost.Builder listener(RaftListener listener) {
        this.listener = listener;
        return self();
    }

    /**
     * Sets the receiver of timings and counts. Default: {@link RaftMetrics#NONE}, which also avoids
     * reading the clock for them. Log syncs are always timed, for the findings.
     */
    public RaftHost.Builder metrics(RaftMetrics metrics) {
        this.metrics = metrics;
        return self();
    }

    /**
     * Sets how long a loop may make no progress before it is reported to {@link
     * RaftListener#loopStalled} and by {@link RaftHost#health}. Default: 1 second.
     *
     * @throws IllegalArgumentException if {@code timeout} is less than 10 ms
     */
    public RaftHost.Builder stallTimeout(Duration timeout) {
        if (timeout.compareTo(MIN_STALL_TIMEOUT) < 0) {
            throw new IllegalArgumentException(
                    "stallTimeout must be at least " + MIN_STALL_TIMEOUT + ": " + timeout);
        }
        stallTimeout = timeout;
        return self();
    }

    /**
     * Adds a service that starts and stops with the host. It replaces an earlier extension of the
     * same class. Default: none.
     */
    public RaftHost.Builder extension(HostExtension extension) {
        extensions.put(extension.getClass(), extension);
        return self();
    }

    // ---- threads and memory ----

    /**
     * Sets the executor on which futures complete and their dependent stages run. Tasks that it
     * rejects run sequentially on a host thread.
     *
     * <p>By default, futures complete on the host's own threads, as described in {@link RaftGroup}.
     * Blocking there stalls a replica or all of the host's futures, so set an executor if any
     * callback blocks.
     */
    public RaftHost.Builder callbacks(Executor executor) {
        callbacks = executor;
        return self();
    }

    /**
     * Sets the number of threads that run the protocol. Each group stays on one thread. If the
     * transport shares its event loop, that is the first thread, so a single group needs no thread
     * hand-off. Default: one per two CPUs, because the log, the state machines and the application
     * need the others.
     *
     * @throws IllegalArgumentException unless {@code threads} is 1 to 4,096
     */
    public RaftHost.Builder coreThreads(int threads) {
        coreThreads = checkThreads("coreThreads", threads);
        return self();
    }

    /**
     * Sets the number of threads that run state machines. A group runs on one of them at a time,
     * and moves to another if a neighbor blocks its thread. Default: one per CPU, but at least 2.
     *
     * @throws IllegalArgumentException unless {@code threads} is 1 to 4,096
     */
    public RaftHost.Builder applyThreads(int threads) {
        applyThreads = checkThreads("applyThreads", threads);
        return self();
    }

    private static int checkThreads(String option, int threads) {
        if (threads < 1 || threads > MAX_THREADS) {
            throw new IllegalArgumentException(
                    option + " must be at least 1 and at most " + MAX_THREADS + ": " + threads);
        }
        return threads;
    }

    /**
     * Sets the {@linkplain MemoryBudget memory budget}, which bounds what the host holds for all
     * its groups, peers and clients. The state machines' own state is not included. Default: a
     * quarter of the maximum heap.
     *
     * @throws IllegalArgumentException unless {@code bytes} is 1 MiB to 16 TiB
     */
    public RaftHost.Builder memoryBytes(long bytes) {
        if (bytes < MemoryBudget.MIN_LIMIT_BYTES || bytes > MAX_MEMORY_BYTES) {
            throw new IllegalArgumentException(
                    "memoryBytes must be at least 1 MiB and at most 16 TiB: " + bytes);
        }
        memoryBytes = bytes;
        return self();
    }

    // ---- tests and simulation ----

    /** Sets the clock, for tests and simulation. Default: {@link Clock#SYSTEM}. */
    public RaftHost.Builder clock(Clock clock) {
        this.clock = clock;
        return self();
    }

    /**
     * Sets the source of event loops, for tests and simulation. Default: threads owned by the host.
     */
    public RaftHost.Builder workers(Workers workers) {
        this.workers = workers;
        return self();
    }

    /**
     * Sets the seed for election timeouts and generated IDs, for tests and simulation. Default: a
     * value from {@link SecureRandom}.
     */
    public RaftHost.Builder seed(long value) {
        seed = value;
        return self();
    }
}
