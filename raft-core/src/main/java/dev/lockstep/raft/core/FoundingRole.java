package dev.lockstep.raft.core;

import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Before the group exists. The initial voters tell each other their incarnations; the first of
 * them, by name, makes the list and draws the group's UUID; each makes the list durable and
 * confirms it; who has everyone's confirmation goes on as a follower.
 *
 * <p>Before it makes the list it asks all other hosts that it knows, too. The group may live on
 * them, though those who are to found it hold nothing: they did before their directories were lost.
 *
 * <p>Nobody votes, acknowledges or campaigns earlier, and who holds a list accepts no other. So the
 * first start waits for all, every later one for a majority, and servers that were wiped can't
 * found the group a second time. A replica that comes to a complete founding which doesn't name it
 * follows as an outsider, until it is made a member. One that began anew, since its disk lost what
 * it had promised, can do nothing else: it may have founded the group before.
 */
final class FoundingRole extends Behaviour {
    /** Who was heard and holds nothing yet, this replica included. */
    private final TreeMap<NodeId, ReplicaId> newcomers = new TreeMap<>();

    /**
     * Who durably holds the same founding as this replica, this replica included once its disk says
     * so.
     */
    private final TreeMap<NodeId, ReplicaId> confirmed = new TreeMap<>();

    /**
     * Who makes the list waits for these: hosts that aren't founders, and haven't said that they
     * hold nothing.
     */
    private final TreeSet<NodeId> silent = new TreeSet<>();

    /** Whom the transport reaches now, and who was silent though it had reached it for long. */
    private final TreeSet<NodeId> connected = new TreeSet<>();

    /** Whether all have been asked for longer than an election timeout. */
    private boolean isLate;

    private long nextRoundNanos;

    /**
     * Between rounds; grows while nothing changes, so that thousands of groups can wait at once.
     */
    private long waitNanos;

    FoundingRole(RaftCore core) {
        super(core);
        hurry();
        if (core.founding.mayFound()) {
            newcomers.put(core.self.node(), core.self);
        }
        if (makesList()) {
            silent.addAll(core.founding.others());
        }
        if (core.founding.held() != null) {
            confirmed.put(core.self.node(), core.self); // recovered from disk, hence durable
        }
    }

    @Override
    Role role() {
        return Role.FOUNDING;
    }

    @Override
    long deadlineNanos() {
        return nextRoundNanos;
    }

    @Override
    void onDeadline() {
        long longestNanos = core.options.electionTimeout().toNanos();
        isLate = waitNanos == longestNanos;
        nextRoundNanos = core.now() + waitNanos;
        waitNanos = Math.min(2 * waitNanos, longestNanos);
        found();
        finish();
        for (NodeId node : core.founding.initialNodes()) {
            tell(node);
        }
        if (makesList()) {
            silent.forEach(this::tell);
        }
        if (isLate) {
            core.news.waits(forWhom());
        }
    }

    @Override
    void onConnected(NodeId peer) {
        connected.add(peer);
        if (makesList() && !core.founding.initialNodes().contains(peer)) {
            silent.add(peer);
        }
        tell(peer);
    }

    @Override
    void onDisconnected(NodeId peer) {
        if (!isLate || !silent.contains(peer)) {
            connected.remove(peer);
        }
    }

    /** Others have the whole time to answer once they can, and once it depends on them alone. */
    private void askAgain() {
        isLate = false;
        hurry();
    }

    @Override
    void onMessage(ReplicaId from, Message message) {
        throw new AssertionError("a founding replica takes founding messages only");
    }

    @Override
    void onFoundingState(ReplicaId from, FoundingState theirs) {
        Founding held = core.founding.held();
        if (theirs.founding() == null) {
            if (held == null) {
                onNewcomer(from, theirs);
            }
        } else if (held == null) {
            adopt(from, theirs.founding());
        } else if (!held.sameAs(theirs.founding())) {
            mismatch(from, "it holds another founding, " + theirs.founding());
        } else {
            confirmed.put(from.node(), from);
            if (theirs.founding().complete()) {
                complete();
                return;
            }
            finish();
        }
        super.onFoundingState(from, theirs);
    }

    @Override
    void onDurable() {
        // Nothing but a founding is made durable in this role, so this is what the disk confirms.
        confirmed.put(core.self.node(), core.self);
        finish();
    }

    private void onNewcomer(ReplicaId from, FoundingState theirs) {
        if (theirs.initialNodes().equals(core.founding.initialNodes())) {
            boolean waited = !knowsFounders();
            newcomers.put(from.node(), from);
            if (waited && makesList() && knowsFounders()) {
                askAgain();
            }
        } else if (isFounder() && theirs.initialNodes().contains(from.node())) {
            mismatch(from, "it was told that the founders are " + theirs.initialNodes());
            return;
        }
        silent.remove(from.node());
        found();
    }

    /** Or would, if it may found: one that may not looks for who holds the group, too. */
    private boolean makesList() {
        return core.founding.held() == null
                && core.self.node().equals(core.founding.initialNodes().get(0));
    }

    private boolean knowsFounders() {
        return newcomers.keySet().containsAll(core.founding.initialNodes());
    }

    /**
     * A sole founder waits for all: one lost directory is enough for its group to be founded twice.
     * Several would all have to lose theirs, and a host that is gone mustn't hold up every new
     * group; so they go on without those that can't be reached for long. One that was reached and
     * said nothing holds the group, and hasn't opened it yet.
     */
    private boolean haveOthersAnswered() {
        return silent.isEmpty()
                || (isLate
                        && core.founding.initialNodes().size() > 1
                        && Collections.disjoint(silent, connected));
    }

    /**
     * The first of the founders makes the list, once it knows everyone's incarnation and all others
     * have said that there is no such group.
     */
    private void found() {
        if (makesList() && knowsFounders() && haveOthersAnswered()) {
            UUID uuid = new UUID(core.random.nextLong(), core.random.nextLong());
            List<ReplicaId> voters =
                    core.founding.initialNodes().stream().map(newcomers::get).toList();
            String refusal = WitnessBound.refusal(voters, List.of());
            if (refusal != null) {
                core.halt(
                        new Fault(
                                Fault.Code.FOUNDING_MISMATCH,
                                core.self
                                        + " can't found its group: "
                                        + refusal
                                        + ". Nothing was founded. Open the group on more founders"
                                        + " with a state machine, in empty directories."));
                return;
            }
            hold(new Founding(uuid, Membership.ofVoters(voters), false));
        }
    }

    private void adopt(ReplicaId from, Founding theirs) {
        ReplicaId listed = theirs.initial().on(core.self.node());
        if (core.self.equals(listed) && theirs.complete()) {
            core.halt(
                    new Fault(
                            Fault.Code.LOG_REVERTED,
                            core.self
                                    + " once confirmed to hold the founding of its group, and holds none now: its directory"
                                    + " was replaced by an older copy, so votes and entries that it acknowledged are gone, and"
                                    + " it must not act as a voter. Nothing was changed. Start from the directory that it had"
                                    + " last. Told by "
                                    + from
                                    + "."));
        } else if (core.self.equals(listed)) {
            hold(new Founding(theirs.uuid(), theirs.initial(), false));
        } else if (theirs.complete()) {
            comeFromOutside(theirs);
        } else if (listed != null) {
            core.news.warn(listed); // not final: the founding may be complete elsewhere
        } else if (isFounder()) {
            mismatch(
                    from,
                    "it holds a founding that this node has no part in, "
                            + theirs.initial().voters());
        }
    }

    private boolean isFounder() {
        return core.founding.mayFound() && core.founding.initialNodes().contains(core.self.node());
    }

    /**
     * The group exists, and this replica isn't of it: it follows, and has no vote, until a change
     * of the membership makes it a member.
     */
    private void comeFromOutside(Founding theirs) {
        core.founding.hold(theirs);
        core.configurations.begin(0, theirs.initial());
        core.outbox.foundingChanged();
        core.becomeFollower(core.term());
    }

    private void hold(Founding founding) {
        core.founding.hold(founding);
        core.configurations.begin(0, founding.initial());
        core.outbox.foundingChanged();
        // Told to all at once, after it is durable; a message that gets lost is repeated at the
        // next round.
        hurry();
    }

    /** A round is due now, and others soon after. */
    private void hurry() {
        nextRoundNanos = core.now();
        waitNanos = core.options.heartbeatInterval().toNanos();
    }

    private void finish() {
        Founding held = core.founding.held();
        if (held != null && confirmed.values().containsAll(held.initial().voters())) {
            complete();
        }
    }

    private void complete() {
        core.founding.complete();
        core.outbox.foundingChanged();
        for (NodeId node : core.founding.initialNodes()) {
            tell(node);
        }
        core.becomeFollower(core.term());
        core.namesake.meetAll();
        if (core.self.equals(firstLeader())) {
            core.behaviour().hurryElection();
        }
    }

    /** Drawn from the group's UUID, so that the groups of a host begin with leaders everywhere. */
    private @Nullable ReplicaId firstLeader() {
        List<ReplicaId> mayLead = new ArrayList<>();
        for (ReplicaId voter : core.membership().voters()) {
            if (!voter.isWitness()) {
                mayLead.add(voter);
            }
        }
        Founding held = core.founding.held();
        return held == null || mayLead.isEmpty()
                ? null
                : mayLead.get(Math.floorMod(held.uuid().hashCode(), mayLead.size()));
    }

    private void tell(NodeId node) {
        if (!node.equals(core.self.node())) {
            // Before the founding the peer's incarnation may be unknown; messages are routed by
            // node.
            ReplicaId peer = newcomers.getOrDefault(node, anyOn(node));
            core.outbox.sendDurably(peer, core.founding.state(false));
        }
    }

    /** Whoever lives there: messages are routed by node. */
    static ReplicaId anyOn(NodeId node) {
        return new ReplicaId(node, UNKNOWN);
    }

    private static final UUID UNKNOWN = new UUID(0, 0);

    /** Returns the other nodes from which bootstrap still needs a response. */
    List<NodeId> awaited() {
        TreeSet<NodeId> missing = new TreeSet<>(core.founding.initialNodes());
        missing.removeAll((core.founding.held() == null ? newcomers : confirmed).keySet());
        if (missing.isEmpty() && core.founding.held() == null) {
            missing.addAll(makesList() ? silent : core.founding.initialNodes().subList(0, 1));
        }
        missing.remove(core.self.node());
        return List.copyOf(missing);
    }

    /** Null when all are there, or the group is being founded, or that isn't up to this replica. */
    private @Nullable Fault forWhom() {
        if (core.founding.held() != null || !isFounder()) {
            return null;
        }
        TreeSet<NodeId> missing = new TreeSet<>(core.founding.initialNodes());
        missing.removeAll(newcomers.keySet());
        if (!missing.isEmpty()) {
            return waitsForFounders(missing);
        }
        return makesList() && !silent.isEmpty() ? waitsForOthers() : null;
    }

    private Fault waitsForFounders(Set<NodeId> missing) {
        return new Fault(
                Fault.Code.FOUNDING_WAITS,
                core.self
                        + " is one of the founders of its group, "
                        + core.founding.initialNodes()
                        + ", and waits for "
                        + missing
                        + " to open it, too: its first start needs all of them, later ones a"
                        + " majority. Nothing is founded or acknowledged here meanwhile. Start those"
                        + " hosts, and open the group there by the same name.");
    }

    private Fault waitsForOthers() {
        return new Fault(
                Fault.Code.FOUNDING_WAITS,
                core.self
                        + " is to found its group, and waits until "
                        + silent
                        + " have said that they don't hold it: they may be members of it, if it was"
                        + " founded before and this directory took the place of a lost one. Nothing"
                        + " is founded or acknowledged here meanwhile. Start those hosts; one that"
                        + " runs holds the group, so open it there. If one is gone for good, or was"
                        + " never there, restart this host without it among its peers.");
    }

    private void mismatch(ReplicaId from, String what) {
        core.halt(
                new Fault(
                        Fault.Code.FOUNDING_MISMATCH,
                        core.self
                                + " was told that the founders are "
                                + core.founding.initialNodes()
                                + " and holds "
                                + core.founding.held()
                                + "; "
                                + from
                                + " differs: "
                                + what
                                + ". No entry was ever acknowledged here. Give all founders the same peers; where an attempt to"
                                + " found the group was interrupted and a founder's directory lost, empty the directories of"
                                + " all founders and start again."));
    }
}
