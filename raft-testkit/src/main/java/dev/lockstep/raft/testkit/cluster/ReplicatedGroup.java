package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.diagnosis.Finding;
import dev.lockstep.raft.testkit.diagnosis.StateComparison;
import dev.lockstep.raft.testkit.diagnosis.Subject;
import dev.lockstep.raft.testkit.machine.UndeclaredTables;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Gives access to the replicas of one group in a {@link RaftCluster}. It follows the cluster's
 * threading rules.
 *
 * @param <M> the state machine type
 */
public final class ReplicatedGroup<M extends StateMachine> {
    private static final Duration SNAPSHOT_WAIT = Duration.ofSeconds(2);

    private final RaftCluster cluster;
    private final Environment environment;
    private final String name;
    private final List<NodeId> initialVoters;
    private final Function<NodeId, ? extends M> machine;
    private final Map<NodeId, Replica<M>> replicas = new ConcurrentSkipListMap<>();
    private volatile boolean durable;

    /** The view by which {@link #assertSameState} last found a difference. */
    private volatile @Nullable Function<? super M, ?> differingView;

    private record Replica<M>(RaftGroup group, M machine) {}

    ReplicatedGroup(
            RaftCluster cluster,
            Environment environment,
            String name,
            List<NodeId> initialVoters,
            Function<NodeId, ? extends M> machine) {
        this.cluster = cluster;
        this.environment = environment;
        this.name = name;
        this.initialVoters = initialVoters;
        this.machine = machine;
    }

    void openOn(NodeId node, RaftHost host) {
        M fresh = machine.apply(node);
        durable = fresh instanceof DurableStateMachine;
        RaftGroup group = environment.open(host, name, initialVoters, fresh);
        replicas.put(node, new Replica<>(group, fresh));
    }

    void ended(NodeId node) {
        replicas.remove(node);
    }

    /** Describes the tables that the running replicas have used without declaring them. */
    List<String> undeclaredTables() {
        return replicas.values().stream()
                .flatMap(replica -> UndeclaredTables.of(replica.machine).stream())
                .toList();
    }

    /**
     * Returns the group's handle on the given node.
     *
     * @throws IllegalStateException if the node is down
     */
    public RaftGroup on(String node) {
        Replica<M> replica = replicas.get(cluster.known(node));
        if (replica == null) {
            throw new IllegalStateException(node + " is down; start it first");
        }
        return replica.group;
    }

    /** Waits for a {@linkplain #leader leader} and returns the group's handle on that node. */
    public RaftGroup onLeader() {
        Replica<M> replica;
        do { // the leader may be killed concurrently
            replica = replicas.get(NodeId.of(leader()));
        } while (replica == null);
        return replica.group;
    }

    /**
     * Waits for a leader that can reach a majority and returns its node name. An isolated node that
     * still considers itself leader is ignored.
     *
     * @throws AssertionError if there is no such leader within 30 seconds
     */
    public String leader() {
        AtomicReference<@Nullable NodeId> leader = new AtomicReference<>();
        cluster.waitUntil(
                "group " + name + " has a leader",
                () -> {
                    leader.set(leaderNow());
                    return leader.get() != null;
                });
        return String.valueOf(leader.get());
    }

    private @Nullable NodeId leaderNow() {
        NodeId latest = null;
        long term = 0;
        for (Map.Entry<NodeId, Replica<M>> replica : replicas.entrySet()) {
            GroupStatus status = replica.getValue().group.status();
            if (status.role() == Role.LEADER
                    && status.term() > term
                    && reachesMajority(replica.getKey(), status.configuration())) {
                latest = replica.getKey();
                term = status.term();
            }
        }
        return latest;
    }

    private boolean reachesMajority(NodeId node, @Nullable Configuration now) {
        if (now == null) {
            return false;
        }
        List<ReplicaId> voters = now.membership().voters();
        long reached =
                voters.stream()
                        .map(ReplicaId::node)
                        .filter(
                                voter ->
                                        cluster.isRunning(voter)
                                                && cluster.areConnected(node, voter))
                        .count();
        return reached > voters.size() / 2;
    }

    /**
     * Waits until all running members have applied the whole log, then asserts that their states
     * are equal. Do not propose commands during this call.
     *
     * @param view extracts the value to compare with {@code equals}, such as a map or a query
     *     result
     * @throws AssertionError if the states differ or a member does not catch up within 30 seconds
     */
    public void assertSameState(Function<? super M, ?> view) {
        Map<NodeId, Object> views = new TreeMap<>();
        AtomicLong applied = new AtomicLong();
        do {
            cluster.waitUntil(
                    "all replicas of " + name + " have applied all of the log",
                    () -> {
                        applied.set(appliedByAll());
                        return applied.get() > 0;
                    });
            views.clear();
            members().forEach((node, replica) -> views.put(node, view.apply(replica.machine)));
        } while (applied.get() != appliedByAll());
        if (new HashSet<>(views.values()).size() > 1) {
            differingView = view;
            throw new AssertionError("the replicas of " + name + " differ: " + views);
        }
    }

    /**
     * {@linkplain RaftCluster#skip Skips} to the state machine's next deadline, and waits until the
     * leader has applied the commands that are scheduled for it.
     *
     * @return the deadline, in log time
     * @throws AssertionError if nothing is scheduled, or a command stays due for 30 seconds
     * @throws IllegalStateException if the cluster is not simulated
     */
    public long skipToNextDeadline() {
        cluster.skip(Duration.ZERO); // a real cluster's state machines belong to other threads
        cluster.waitUntil(
                "the leader of " + name + " has applied its log", () -> settled() != null);
        Replica<M> leader = Objects.requireNonNull(settled());
        ScheduledCommand<Payload> next = leader.machine.nextScheduledPayload();
        if (next == null) {
            throw new AssertionError("the state machine of " + name + " has no scheduled command");
        }
        long dueMillis = next.dueMillis();
        long nowMillis = leader.group.logTimeMillis();
        cluster.skip(Duration.ofMillis(Math.max(dueMillis, nowMillis) - nowMillis));
        while (next != null && next.dueMillis() <= dueMillis) {
            next = awaitScheduleAfter(next);
        }
        return dueMillis;
    }

    private @Nullable ScheduledCommand<Payload> awaitScheduleAfter(ScheduledCommand<Payload> due) {
        cluster.waitUntil(
                "the scheduled command of " + name + " removes or moves its deadline",
                () -> {
                    Replica<M> leader = settled();
                    return leader != null && !due.equals(leader.machine.nextScheduledPayload());
                });
        return Objects.requireNonNull(settled()).machine.nextScheduledPayload();
    }

    /** Returns the leader if it has applied its whole log, otherwise null. */
    private @Nullable Replica<M> settled() {
        NodeId node = leaderNow();
        Replica<M> leader = node == null ? null : replicas.get(node);
        if (leader == null) {
            return null;
        }
        GroupStatus status = leader.group.status();
        return status.applied() == status.lastIndex() ? leader : null;
    }

    /**
     * Takes a snapshot on one replica if the test took none. A durable state machine is skipped: it
     * would only sync its store, which the test may have closed.
     */
    void trySnapshot() {
        if (durable || cluster.snapshots().wasAttempted(name)) {
            return;
        }
        for (Replica<M> replica : replicas.values()) {
            GroupStatus status = replica.group.status();
            // A leader's status may not yet show the entries whose results the test has seen.
            if (status.role() == Role.LEADER
                    || (status.role() == Role.FOLLOWER && status.applied() > 0)) {
                CompletableFuture<?> unusedRequest = replica.group.snapshot();
                boolean unusedInTime =
                        environment.waitUntil(
                                () -> cluster.snapshots().wasAttempted(name), SNAPSHOT_WAIT);
                return;
            }
        }
    }

    /** Returns the bug that made the replicas' results or states differ, or null. */
    @SuppressWarnings("unchecked") // the view receives only instances from the factory
    @Nullable Finding diagnose(boolean resultsDiffer) {
        Function<? super M, ?> view = differingView;
        List<Command> log = environment.replayableCommands(name);
        // Another instance of a durable state machine might open a replica's store.
        if (durable
                || log.isEmpty()
                || (view == null && !resultsDiffer && !hasFault(Fault.Code.STATE_DIVERGED))) {
            return null;
        }
        return new Subject(
                        () -> machine.apply(initialVoters.get(0)),
                        new StateComparison((Function<StateMachine, ?>) view, false))
                .diagnose(log, environment.replayableQueries(name));
    }

    /** Returns advice if a durable replica has started without its store, otherwise nothing. */
    String storeAdvice() {
        return durable && hasFault(Fault.Code.STATE_MISMATCH)
                ? "\nA restarted replica of "
                        + name
                        + " needs its earlier store. Open the group with RaftCluster.openDurable,"
                        + " and keep the store in the given directory."
                : "";
    }

    private boolean hasFault(Fault.Code code) {
        return replicas.values().stream()
                .map(replica -> replica.group.status().fault())
                .anyMatch(fault -> fault != null && fault.code() == code);
    }

    /** Returns the last log index if all running members have applied it, otherwise 0. */
    private long appliedByAll() {
        NodeId leader = leaderNow();
        Replica<M> leading = leader == null ? null : replicas.get(leader);
        if (leading == null) {
            return 0;
        }
        long last = leading.group.status().lastIndex();
        return members().values().stream()
                        .allMatch(replica -> replica.group.status().applied() == last)
                ? last
                : 0;
    }

    private Map<NodeId, Replica<M>> members() {
        NodeId leader = leaderNow();
        Replica<M> leading = leader == null ? null : replicas.get(leader);
        Configuration now = leading == null ? null : leading.group.members();
        Map<NodeId, Replica<M>> members = new TreeMap<>(replicas);
        members.keySet().removeIf(node -> now == null || now.membership().on(node) == null);
        return members;
    }
}
