package dev.lockstep.raft.testkit.safety;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.testkit.check.SafetyBreach;
import dev.lockstep.raft.testkit.machine.Faithfulness;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks Raft's safety properties (thesis figure 3.2) across all replicas of a cluster: at most one
 * leader per term, the same command at each index, and durability on a quorum before a command is
 * applied.
 *
 * <p>The checker observes each host through a listener and a state machine wrapper. Durability is
 * checked only if the storage is wrapped too. A violation throws {@link SafetyBreach} from the call
 * that caused it.
 *
 * <p>This class is not thread-safe; it is meant for simulated hosts.
 */
public final class SafetyChecker {
    private final Map<GroupId, GroupRecord> groups = new TreeMap<>();
    private final HeartbeatRoundChecker rounds = new HeartbeatRoundChecker();
    private final List<String> breaches = new ArrayList<>();
    private final Consumer<AssertionError> onBreach;
    private final Consumer<String> sometimes;
    private long elections;
    private boolean comparesResults = true;
    private @Nullable Consumer<String> unfaithful;

    /** Creates a checker that only throws on a violation. */
    public SafetyChecker() {
        this(breach -> {});
    }

    /**
     * Creates a checker that also passes each violation to a callback, since the code under test
     * may catch the error.
     */
    public SafetyChecker(Consumer<AssertionError> onBreach) {
        this(onBreach, condition -> {});
    }

    /**
     * Creates a checker that also reports coverage.
     *
     * @param onBreach receives each violation before it is thrown
     * @param sometimes receives the name of each coverage condition whenever it is reached
     */
    public SafetyChecker(Consumer<AssertionError> onBreach, Consumer<String> sometimes) {
        this.onBreach = onBreach;
        this.sometimes = sometimes;
    }

    /**
     * Accepts different results for the same command from now on. Events must still be equal.
     *
     * @since 0.10
     */
    public void allowResultChange() {
        comparesResults = false;
    }

    /** Makes a snapshot fail if a restore would change its state, and reports the reason. */
    public void refuseUnfaithfulSnapshots(Consumer<String> listener) {
        unfaithful = listener;
    }

    @Nullable String refusalOf(SnapshotSource source) {
        String refusal = unfaithful == null ? null : Faithfulness.problemOf(source);
        if (unfaithful != null && refusal != null) {
            unfaithful.accept(refusal);
        }
        return refusal;
    }

    /** Returns the listener for a host's next start. Call it once per start. */
    public RaftListener listener(NodeId node) {
        groups.values().forEach(group -> group.restarted(node));
        return new RoleChecker(this, node);
    }

    /** Wraps the state machine for a replica's next start. Open the group with the wrapper. */
    public StateMachine watch(GroupId group, NodeId node, StateMachine machine) {
        GroupRecord record = group(group);
        record.restarted(node);
        return machine instanceof DurableStateMachine
                ? new WatchedDurableMachine(this, record, node, machine).view()
                : new WatchedStateMachine(this, record, node, machine).view();
    }

    /**
     * Wraps the storage for a host's next start. The wrapper checks that synced data is recovered,
     * that terms and votes never regress, and that logs match.
     */
    public Storage watch(NodeId node, Storage storage) {
        return (cluster, self) -> new WatchedLogStore(this, node, storage.open(cluster, self));
    }

    /** Records that a host's disk was erased, so that the loss of its data is not a violation. */
    public void wiped(NodeId node) {
        groups.values().forEach(group -> group.wiped(node));
    }

    /** Checks a message that is being sent. */
    public void sent(Envelope envelope) {
        breachIfAny(rounds.sent(envelope));
    }

    /** Returns the number of leaders elected in all groups. */
    public long elections() {
        return elections;
    }

    /**
     * Returns the index of the last command that any replica has applied, or 0 if there is none.
     */
    public long lastApplied(GroupId group) {
        return group(group).lastApplied();
    }

    /** Returns every command that any replica of the group has applied, in log order. */
    public List<Command> commands(GroupId group) {
        return group(group).commands();
    }

    /** Returns the first hundred distinct queries that replicas of the group have received. */
    public List<Payload> queries(GroupId group) {
        return group(group).queries();
    }

    /** Returns whether the current process of each given host has reached {@link #lastApplied}. */
    public boolean allApplied(GroupId group, Collection<NodeId> nodes) {
        return group(group).allApplied(nodes);
    }

    /** Returns the first result of the command at an index, or {@code null} if there is none. */
    public @Nullable Payload answer(GroupId group, long index) {
        return group(group).answer(index);
    }

    /**
     * Returns whether some given full replica's durable log is at least as up to date as every
     * given witness's log.
     */
    public boolean isCovered(GroupId group, Collection<NodeId> witnesses, Collection<NodeId> full) {
        return group(group).isCovered(witnesses, full);
    }

    /** Returns the replica stored on a host's disk, or {@code null} if there is none. */
    public @Nullable ReplicaId replicaOn(GroupId group, NodeId node) {
        return group(group).replicaOn(node);
    }

    /** Returns all violations so far. There can be several only if the first was caught. */
    public List<String> breaches() {
        return List.copyOf(breaches);
    }

    GroupRecord group(GroupId group) {
        return groups.computeIfAbsent(group, g -> new GroupRecord(g, sometimes));
    }

    boolean comparesResults() {
        return comparesResults;
    }

    void elected() {
        elections++;
    }

    void hit(String condition) {
        sometimes.accept(condition);
    }

    void breachIfAny(@Nullable String what) {
        if (what != null) {
            breach(what);
        }
    }

    void breach(String what) {
        breaches.add(what);
        SafetyBreach breach = new SafetyBreach(what);
        onBreach.accept(breach);
        throw breach;
    }
}
