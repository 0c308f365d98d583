package dev.lockstep.raft.core.history;

import dev.lockstep.raft.core.log.CommandTracker;
import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.membership.NonMembers;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.snapshot.SnapshotRole;
import dev.lockstep.raft.core.state.BootstrapState;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.KnownLeader;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.core.state.RoleTransitions;
import dev.lockstep.raft.core.state.TermState;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.message.FoundingState.Commands;
import dev.lockstep.raft.message.FoundingState.Topic;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.InstallPosition;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ReadIndexReply;
import dev.lockstep.raft.message.RequestPreVote;
import dev.lockstep.raft.message.RequestSleep;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.TimeoutNow;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Keeps two histories of a group apart. Each bootstrap, restore or recovery starts a history, which
 * its bootstrap record identifies. A replica never changes its history, so a member needs no check.
 *
 * <p>A replica exchanges records with every other host when it opens and when that host connects.
 * It also asks an unknown leader or candidate, and ignores it until it has responded, because
 * entries of two histories can have equal positions. {@link HistoryConflict} decides whether a
 * replica that has met another history must halt.
 *
 * <p>A sole voter delays its first election until the listed hosts have responded or its election
 * timer expires, and then asks the silent ones again.
 *
 * <p>A group that was restored from a backup is <i>tentative</i> until the operator adds a second
 * member. It does not claim its commands meanwhile, so no replica with data halts for it, whatever
 * its version. It yields to a predecessor with a leader, and does not campaign beside a full
 * replica of one.
 *
 * <p>Two tentative histories are <i>twins</i> if the operator has restored on both hosts. A restore
 * that has never led waits four election timeouts for other hosts to connect, never campaigns
 * beside a twin, and halts if the twin has a leader. One that has led neither waits nor halts for a
 * twin without a leader.
 */
public final class HistoryGuard {
    /** Bounds a new restore's wait for other hosts, listed or not, which may be the lost ones. */
    private static final int MAX_DEFERRED_ELECTIONS = 4;

    private final Environment env;
    private final BootstrapState bootstrap;
    private final Outbox outbox;
    private final TermState terms;
    private final KnownLeader knownLeader;
    private final Configurations configurations;
    private final CommandTracker commands;
    private final NonMembers nonMembers;
    private final RoleTransitions transitions;
    private final SnapshotRole role;

    /** The hosts that a sole voter waits for before its first election; null if there are none. */
    private @Nullable TreeSet<NodeId> awaitedHosts;

    /** Null unless a connected host has another history. */
    private @Nullable HistoryConflict conflict;

    /** The configuration counter as last told to the other history, or -1 without a leader. */
    private long announced;

    private Commands announcedCommands = Commands.NONE;

    private byte deferredElections;

    public HistoryGuard(
            Environment env,
            BootstrapState bootstrap,
            Outbox outbox,
            TermState terms,
            KnownLeader knownLeader,
            Configurations configurations,
            CommandTracker commands,
            NonMembers nonMembers,
            RoleTransitions transitions,
            SnapshotRole role) {
        this.env = env;
        this.bootstrap = bootstrap;
        this.outbox = outbox;
        this.terms = terms;
        this.knownLeader = knownLeader;
        this.configurations = configurations;
        this.commands = commands;
        this.nonMembers = nonMembers;
        this.transitions = transitions;
        this.role = role;
    }

    /** Queries the hosts known at startup that are not members. */
    public void queryKnownHosts() {
        TreeSet<NodeId> hosts = new TreeSet<>(bootstrap.initialNodes());
        hosts.addAll(bootstrap.others());
        hosts.removeIf(node -> !queries(node));
        hosts.forEach(this::ask);
        awaitedHosts = !hosts.isEmpty() && isSoleVoter() ? hosts : null;
    }

    /** Returns whether this is a sole voter that has yet to hear from a host that it lists. */
    public boolean awaitsResponses() {
        return awaitedHosts != null;
    }

    /**
     * Returns whether to skip the election that is due. A restored replica would serve old data if
     * its group still exists.
     */
    public boolean defersElection() {
        if (!survivors().isEmpty() || !twins().isEmpty()) {
            return true;
        }
        if (!isTentative() || hasVoted() || deferredElections == MAX_DEFERRED_ELECTIONS) {
            return false;
        }
        deferredElections++;
        return true;
    }

    /** Returns the nodes whose data keeps a restored replica from campaigning. */
    public List<NodeId> survivors() {
        return conflict != null && isTentative() ? conflict.fullReplicasWithCommands() : List.of();
    }

    /** Returns the nodes whose restores keep this one, which has never led, from campaigning. */
    public List<NodeId> twins() {
        Founding held = bootstrap.held();
        return conflict != null && held != null && isTentative() && isSoleVoter() && !hasVoted()
                ? conflict.twins(held)
                : List.of();
    }

    /** Returns whether the host is queried when it connects. */
    public boolean queries(NodeId node) {
        return bootstrap.isComplete()
                && !node.equals(env.self().node())
                && configurations.membership().on(node) == null;
    }

    public void onConnected(NodeId node) {
        if (queries(node)) {
            ask(node);
        }
    }

    /** Returns whether to drop a message because it may come from another history. */
    public boolean isSuspect(ReplicaId from, Message message) {
        if (conflict != null && conflict.includes(from)) {
            if (isFromLeaderOrCandidate(message)) {
                ask(from.node()); // it may not have heard of this history yet
            }
            return true;
        }
        if (conflict != null && configurations.membership().contains(from)) {
            conflict.heardMember(from.node());
        }
        if (from.equals(knownLeader.replica())
                || !isFromLeaderOrCandidate(message)
                || isOfThisHistory(from)) {
            return false;
        }
        ask(from.node());
        return true;
    }

    private boolean isOfThisHistory(ReplicaId replica) {
        Founding held = bootstrap.held();
        return configurations.mentions(replica)
                || (held != null && held.initial().contains(replica))
                || replica.equals(nonMembers.on(replica.node(), configurations.membership()));
    }

    private static boolean isFromLeaderOrCandidate(Message message) {
        return message instanceof AppendEntries
                || message instanceof Heartbeat
                || message instanceof InstallSnapshot
                || message instanceof InstallPosition
                || message instanceof RequestSleep
                || message instanceof TimeoutNow
                || message instanceof ReadIndexReply
                || message instanceof RequestPreVote
                || message instanceof RequestVote;
    }

    private boolean isSoleVoter() {
        Membership membership = configurations.membership();
        return !membership.isJoint() && membership.voters().equals(List.of(env.self()));
    }

    private void ask(NodeId node) {
        outbox.sendDurably(Outbox.anyOn(node), state(false));
    }

    /** Returns this replica's bootstrap state, with its members if the group has a leader. */
    public FoundingState state(boolean isResponse) {
        if (!bootstrap.isComplete()) {
            return bootstrap.state(isResponse);
        }
        List<NodeId> serving = knownLeader.replica() != null ? claimedNodes() : List.of();
        return bootstrap.state(isResponse, serving, knownCommands());
    }

    private boolean isTentative() {
        Founding held = bootstrap.held();
        return held != null
                && Lineage.isRestored(held.uuid())
                && configurations.membership().equals(held.initial());
    }

    /** A restore stores no vote, so a restored replica that has one may have served. */
    private boolean hasVoted() {
        return terms.hardState().vote() != null;
    }

    private Commands knownCommands() {
        if (isTentative()) {
            return Commands.POSSIBLE;
        }
        if (commands.hasSeen()) {
            return Commands.SOME;
        }
        return !env.self().isWitness() && configurations.membership().isVoter(env.self())
                ? Commands.NONE
                : Commands.POSSIBLE;
    }

    /**
     * Returns the members' nodes. A recovered history also claims those that still serve its
     * predecessor, so that they halt even on a version that only counts hosts.
     */
    private List<NodeId> claimedNodes() {
        TreeSet<NodeId> nodes = new TreeSet<>(supersededMembers());
        configurations.membership().replicas().forEach(member -> nodes.add(member.node()));
        return List.copyOf(nodes);
    }

    private List<NodeId> supersededMembers() {
        Founding held = bootstrap.held();
        return conflict == null || held == null ? List.of() : conflict.supersededMembers(held);
    }

    /** Compares the sender's history with this one, and returns whether this replica halted. */
    public boolean haltIfOutranked(ReplicaId from, FoundingState theirs) {
        if (awaitedHosts != null && awaitedHosts.remove(from.node()) && awaitedHosts.isEmpty()) {
            awaitedHosts = null;
        }
        if (!bootstrap.isComplete() || !bootstrap.conflictsWith(theirs.founding())) {
            forget(from.node());
            return bootstrap.isComplete()
                    && bootstrap.agreesWith(theirs.founding())
                    && haltIfMemberMetRival(from, theirs);
        }
        if (conflict == null) {
            conflict = newConflict();
            announced = announcement();
            announcedCommands = knownCommands();
        }
        boolean isNew = !conflict.includes(from);
        List<NodeId> claimed = supersededMembers();
        conflict.heard(from, theirs);
        nonMembers.heardRival(from.node(), env.now());
        if (decide(conflict)) {
            return true;
        }
        // An announcement gets no reply otherwise.
        if (theirs.answer() && (isNew || !claimed.equals(supersededMembers()))) {
            outbox.sendDurably(from, state(true));
        }
        return false;
    }

    private HistoryConflict newConflict() {
        HistoryConflict created = new HistoryConflict(env.self());
        ReplicaId leader = knownLeader.replica();
        if (leader != null && env.isReachable(leader.node())) {
            created.heardMember(leader.node());
        }
        for (Progress follower : role.followers()) {
            if (follower.match() > 0 && env.isReachable(follower.replica.node())) {
                created.heardMember(follower.replica.node());
            }
        }
        return created;
    }

    private boolean haltIfMemberMetRival(ReplicaId from, FoundingState theirs) {
        if (theirs.commands() == Commands.SOME) {
            commands.markSeen();
        }
        if (theirs.topic() != Topic.RIVAL || knownCommands() != Commands.NONE) {
            return false;
        }
        transitions.halt(HistoryConflict.emptyFault(env.self(), from + " met another history"));
        return true;
    }

    /** Tells the other history of changes to this one's leader, members and commands. */
    public void review() {
        if (awaitedHosts != null && knownLeader.replica() != null) {
            awaitedHosts.forEach(this::ask); // a full queue may have dropped the first query
            awaitedHosts = null;
        }
        if (conflict != null
                && (announced != announcement() || announcedCommands != knownCommands())) {
            announced = announcement();
            announcedCommands = knownCommands();
            if (!decide(conflict)) {
                conflict.replicas().forEach(other -> outbox.sendDurably(other, state(true)));
            }
        }
    }

    private long announcement() {
        return knownLeader.replica() == null ? -1 : configurations.changes();
    }

    private boolean decide(HistoryConflict known) {
        Founding held = bootstrap.held();
        if (held == null) {
            return false;
        }
        Commands own = knownCommands();
        boolean hasLeader = knownLeader.replica() != null && !isTentative();
        List<NodeId> servingTwins =
                isTentative() ? known.servingTwins(held, hasVoted()) : List.of();
        boolean halts =
                !servingTwins.isEmpty()
                        || known.mustHalt(held, configurations.membership(), own, hasLeader);
        if (halts) {
            transitions.halt(
                    !servingTwins.isEmpty()
                            ? restoredTwice(servingTwins)
                            : isTentative() && !supersededMembers().isEmpty()
                                    ? mistakenRestore()
                                    : known.fault(held, own, hasLeader));
            known.replicas().forEach(other -> outbox.sendAfterHalt(other, state(true)));
        }
        if (own != Commands.SOME && known.mayHaveCommands(held)) {
            tellMembers(halts);
        }
        return halts;
    }

    private Fault restoredTwice(List<NodeId> twins) {
        return new Fault(
                Fault.Code.FOUNDING_MISMATCH,
                env.self()
                        + " belongs to a restored group, but the group was also restored on "
                        + twins
                        + ", which has served it. Only one restore can be kept. This replica has"
                        + " stopped; nothing was erased. To keep the other, stop this host, save any"
                        + " writes that it has accepted with 'lockstep storage export DIRECTORY"
                        + " --group GROUP --to FILE', and run 'lockstep storage drop-group"
                        + " DIRECTORY --group GROUP' for this group. Then add the host as a member"
                        + " or, for a shard, set the host list. If the other has stopped too, run"
                        + " 'lockstep storage clear-fault DIRECTORY --group GROUP' on the one that"
                        + " you keep.");
    }

    private Fault mistakenRestore() {
        return new Fault(
                Fault.Code.FOUNDING_MISMATCH,
                env.self()
                        + " was restored from a backup, but its group still has a leader among "
                        + new TreeSet<>(supersededMembers())
                        + ". This replica has stopped; nothing was erased, and it has any writes that it"
                        + " accepted since the restore. To keep the running"
                        + " group, stop this host, save such writes with 'lockstep storage export"
                        + " DIRECTORY --group GROUP --to FILE', and run 'lockstep storage"
                        + " drop-group DIRECTORY --group GROUP' for this group. If the host was a"
                        + " member, replace it or, for a shard, set the host list.");
    }

    /**
     * The other history may reach only this host. Members without commands halt, and the others
     * respond that there are some.
     */
    private void tellMembers(boolean hasHalted) {
        FoundingState news = state(false).with(Topic.RIVAL);
        for (ReplicaId member : configurations.membership().replicas()) {
            if (member.equals(env.self())) {
                continue;
            }
            if (hasHalted) {
                outbox.sendAfterHalt(member, news);
            } else {
                outbox.sendDurably(member, news);
            }
        }
    }

    /**
     * Responds to a conflicting query after a halt, so that a host that starts later also stops.
     */
    public void respondAfterHalt(ReplicaId from, FoundingState theirs) {
        if (!theirs.answer() && bootstrap.conflictsWith(theirs.founding())) {
            outbox.sendAfterHalt(from, state(true));
        }
    }

    public void onDisconnected(NodeId node) {
        if (conflict != null) {
            conflict.disconnected(node);
        }
        forget(node);
    }

    private void forget(NodeId node) {
        if (conflict != null && conflict.forget(node)) {
            conflict = null;
        }
    }
}
