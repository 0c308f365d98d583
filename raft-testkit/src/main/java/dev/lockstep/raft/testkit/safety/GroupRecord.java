package dev.lockstep.raft.testkit.safety;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.WrittenLog;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.testkit.diagnosis.Output;
import dev.lockstep.raft.testkit.diagnosis.Values;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Combines the observations of all replicas of one group: applied commands, disks, elections and
 * witnesses. Each check returns a violation, or null if there is none.
 */
public final class GroupRecord {
    private static final int MAX_QUERIES = 100;

    private final Set<Payload> queries = new LinkedHashSet<>();
    private final GroupId group;
    private final Consumer<String> sometimes;
    private final AppliedCommands commands = new AppliedCommands();
    private final DiskRecords disks;
    private final ElectionChecker elections;
    private final WitnessChecker witnesses;

    /** The index of the last command applied by each host's current process. */
    private final Map<NodeId, Long> applied = new TreeMap<>();

    public GroupRecord(GroupId group, Consumer<String> sometimes) {
        this.group = group;
        this.sometimes = sometimes;
        this.disks = new DiskRecords(commands, sometimes);
        this.elections = new ElectionChecker(disks, commands, sometimes);
        this.witnesses = new WitnessChecker(disks, commands, sometimes);
    }

    /** Records a restart, after which the node may have lost unsynced data and replays its log. */
    public void restarted(NodeId node) {
        applied.remove(node);
        elections.restarted(node);
    }

    public @Nullable String termSeen(NodeId node, long term) {
        return inGroup(elections.termSeen(node, term));
    }

    public @Nullable String leads(NodeId node, long term) {
        return inGroup(elections.leads(node, term));
    }

    public @Nullable String names(NodeId node, NodeId leader, long term) {
        return inGroup(elections.names(node, leader, term));
    }

    /** A node notified of its leadership must have applied all commands of earlier terms. */
    public @Nullable String takesLeadership(NodeId node, long term) {
        long before = commands.last();
        Command command = commands.at(before);
        while (before > 0 && (command == null || command.position().term() >= term)) {
            before--;
            command = commands.at(before);
        }
        return appliedBy(node) >= before
                ? null
                : inGroup(
                        node
                                + " took leadership in term "
                                + term
                                + " at applied index "
                                + appliedBy(node)
                                + ", before applying "
                                + command);
    }

    /** Returns whether the node's log extends past the last command applied anywhere. */
    public boolean hasUncommitted(NodeId node) {
        ReplicaRecord disk = disks.on(node);
        return disk != null && disk.last() > commands.last();
    }

    public void configurationChanged(Configuration now) {
        disks.memberships().inForce(now.index(), now.membership(), now.committed());
    }

    /** Records that the term's leader reported depending on witnesses for commits. */
    public void runsOnWitness(long term) {
        witnesses.runsOnWitness(term);
    }

    public boolean isCovered(Collection<NodeId> byWitnesses, Collection<NodeId> full) {
        return witnesses.isCovered(byWitnesses, full);
    }

    public @Nullable ReplicaId replicaOn(NodeId node) {
        return disks.replicaOn(node);
    }

    public @Nullable String recovered(NodeId node, RecoveredReplica found) {
        if (found.beganAnew() != null) {
            elections.wiped(node);
        }
        return of(node, disks.recovered(node, found));
    }

    public @Nullable String wrote(NodeId node, ReplicaWrite write) {
        String breach = disks.wrote(node, write);
        ReplicaRecord disk = disks.on(node);
        for (Entry entry : write.entries()) {
            if (breach == null && disk != null && disk.isWitness()) {
                breach = witnesses.received(disk, entry);
            }
        }
        return of(node, breach);
    }

    /** Records how much of the last write was accepted before the disk filled. */
    public void refused(NodeId node, WrittenLog taken) {
        ReplicaRecord disk = disks.on(node);
        if (disk != null) {
            disk.refused(taken);
        }
    }

    /** Makes the next {@link #synced} cover all writes, including those of a failed sync. */
    public void syncingAll(NodeId node) {
        disks.syncingAll(node);
    }

    /** Excludes later writes from the next {@link #synced}. */
    public void syncing(NodeId node) {
        disks.syncing(node);
    }

    public void synced(NodeId node) {
        disks.synced(node);
    }

    public @Nullable String read(NodeId node, List<Entry> read) {
        return of(node, disks.read(read));
    }

    /** Records that the node is taking or downloading a snapshot. */
    public void snapshot(NodeId node, LogPosition position) {
        ReplicaRecord disk = disks.on(node);
        if (disk != null) {
            disk.snapshot(position);
        }
    }

    public void removed(ReplicaId replica) {
        disks.removed(replica);
    }

    public void wiped(NodeId node) {
        disks.wiped(node);
        elections.wiped(node);
    }

    /** Returns the index of the last command applied by the host's current process. */
    public long appliedBy(NodeId node) {
        return applied.getOrDefault(node, 0L);
    }

    /** Records that a durable state machine resumes after the given index. */
    public void resumed(NodeId node, long index) {
        applied.put(node, index);
    }

    /** Records a restore from a snapshot whose last command has the given index. */
    public @Nullable String restored(NodeId node, long index) {
        long before = appliedBy(node);
        applied.put(node, index);
        return index < before
                ? group + ": " + node + " went back from " + before + " to a snapshot of " + index
                : null;
    }

    /** Records a restore from a snapshot whose last entry has the given index. */
    public @Nullable String restoredThrough(NodeId node, long index) {
        Command last = commands.lastBefore(index + 1);
        return restored(node, last == null ? 0 : last.position().index());
    }

    public @Nullable String applied(NodeId node, Command command) {
        long index = command.position().index();
        long before = appliedBy(node);
        if (index <= before) {
            return group + ": " + node + " applied " + index + " after " + before;
        }
        applied.put(node, index);
        boolean first = commands.at(index) == null;
        String breach = commands.breach(node, before, command);
        if (breach == null && first) {
            breach = skippedByOthers(node, command);
            commands.put(command);
            if (breach == null) {
                breach = durability(node, command);
            }
        }
        return inGroup(breach);
    }

    /** A command must be durable on a quorum before any replica applies it. */
    private @Nullable String durability(NodeId node, Command command) {
        ReplicaRecord log = disks.on(node);
        if (log == null) {
            return null;
        }
        LogPosition at = command.position();
        List<Membership> voters = disks.memberships().countedAt(at.index(), log);
        if (!disks.isQuorum(voters, disk -> disk.holdsDurably(at))) {
            return command
                    + " is applied and durable on "
                    + disks.count(disk -> disk.holdsDurably(at))
                    + " disks only, of "
                    + voters;
        }
        if (!disks.isQuorum(voters, disk -> !disk.isWitness() && disk.holdsDurably(at))) {
            sometimes.accept("a witness completes a quorum");
        }
        return null;
    }

    /**
     * A command applied for the first time must come after everything that other replicas have
     * applied.
     */
    private @Nullable String skippedByOthers(NodeId node, Command command) {
        for (Map.Entry<NodeId, Long> other : applied.entrySet()) {
            if (other.getValue() > command.position().index()) {
                return other.getKey()
                        + " applied "
                        + other.getValue()
                        + " without "
                        + command
                        + ", which "
                        + node
                        + " applied";
            }
        }
        return null;
    }

    public @Nullable String answered(NodeId node, LogPosition position, Output output) {
        return answered(node, position, output, true);
    }

    /** Returns how an output differs from the first for its command, or null. */
    public @Nullable String answered(
            NodeId node, LogPosition position, Output output, boolean comparesResults) {
        Output first = commands.answer(position.index(), output);
        Payload known = first.result();
        Payload answer = output.result();
        boolean accepted = !comparesResults || known.equals(answer);
        if (accepted && !first.events().equals(output.events())) {
            return group
                    + ": replicas published different events for "
                    + Values.command(Objects.requireNonNull(commands.at(position.index())))
                    + Values.difference(
                            "first events",
                            first.shownEvents(),
                            "events on " + node,
                            output.shownEvents());
        }
        return accepted
                ? null
                : group
                        + ": replicas returned different results for "
                        + Values.command(Objects.requireNonNull(commands.at(position.index())))
                        + Values.difference("first result", known, "result on " + node, answer);
    }

    public @Nullable Payload answer(long index) {
        return commands.answer(index);
    }

    public long lastApplied() {
        return commands.last();
    }

    public boolean allApplied(Collection<NodeId> nodes) {
        for (NodeId node : nodes) {
            if (appliedBy(node) != lastApplied()) {
                return false;
            }
        }
        return true;
    }

    /** Keeps a sample of the queries, for the diagnosis of a failure. */
    public void queried(Payload query) {
        if (queries.size() < MAX_QUERIES) {
            queries.add(query);
        }
    }

    public List<Payload> queries() {
        return List.copyOf(queries);
    }

    public List<Command> commands() {
        return commands.all();
    }

    private @Nullable String of(NodeId node, @Nullable String breach) {
        return breach == null ? null : group + ": " + node + " " + breach;
    }

    private @Nullable String inGroup(@Nullable String breach) {
        return breach == null ? null : group + ": " + breach;
    }
}
