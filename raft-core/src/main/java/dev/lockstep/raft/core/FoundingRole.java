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
 * Bootstraps a group. The initial voters exchange their incarnations. The first by name, the coordinator, creates the bootstrap record with the voters and a random group UUID. Each voter persists and confirms the record, and becomes a follower once all have confirmed it.
 *
 * <p>The coordinator first queries all other known hosts, because the group may still exist there after its initial voters lost their directories.
 *
 * <p>No replica votes, acknowledges or campaigns earlier, and none accepts a second record. The first start therefore needs all initial voters, later starts need a majority, and wiped servers cannot bootstrap the group again. A replica that finds a complete record without itself follows as a non-member until it is added. That is the only option for a replica that was reset after losing state, since it may have bootstrapped the group before.
 */
final class FoundingRole extends Behaviour {
    /**
     * The replicas known to have no record yet, including this one.
     */
    private final TreeMap<NodeId, ReplicaId> newcomers = new TreeMap<>();

    /**
     * The replicas known to have persisted the same record, including this one.
     */
    private final TreeMap<NodeId, ReplicaId> confirmed = new TreeMap<>();

    /**
     * The other hosts that have yet to tell the coordinator that they do not have the group.
     */
    private final TreeSet<NodeId> silent = new TreeSet<>();

    /**
     * The connected hosts, and those that stayed silent during a long connection.
     */
    private final TreeSet<NodeId> connected = new TreeSet<>();

    /**
     * Whether the queries have been outstanding for more than an election timeout.
     */
    private boolean isLate;

    private long nextRoundNanos;

    /**
     * The delay between rounds. It backs off so that thousands of groups can wait at once.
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

    /**
     * Gives the other hosts a full timeout from the moment when only their responses are missing.
     */
    private void askAgain() {
        isLate = false;
        hurry();
    }

    @Override
    void onMessage(ReplicaId from, Message message) {
        throw new AssertionError("a bootstrapping replica handles only bootstrap messages");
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
            mismatch(from, "it has a different bootstrap record, " + describe(theirs.founding()));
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
        // This role persists only the bootstrap record, so that record is now durable.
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
            mismatch(from, "it is configured with the initial voters " + theirs.initialNodes());
            return;
        }
        silent.remove(from.node());
        found();
    }

    /**
     * Also true if this replica may not bootstrap: it still searches for the existing group.
     */
    private boolean makesList() {
        return core.founding.held() == null
                && core.self.node().equals(core.founding.initialNodes().get(0));
    }

    private boolean knowsFounders() {
        return newcomers.keySet().containsAll(core.founding.initialNodes());
    }

    /**
     * A sole initial voter waits for every host, because one lost directory would be enough to bootstrap twice. Several would all have to lose theirs, so they skip hosts that stay unreachable; a dead host must not block every new group. A connected host that stays silent has the group and has not opened it yet.
     */
    private boolean haveOthersAnswered() {
        return silent.isEmpty()
                || (isLate
                        && core.founding.initialNodes().size() > 1
                        && Collections.disjoint(silent, connected));
    }

    /**
     * Creates the record once all incarnations are known and no other host has the group.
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
                                core.self + " cannot bootstrap its group: " + refusal + ". The group was not created. Open it with a state " + "machine on more of the initial voters, using empty " + "directories."));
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
                            core.self + " confirmed its group's bootstrap record earlier but no " + "longer has it: its directory was replaced by an older " + "copy. Acknowledged votes and entries are missing, so it " + "must not vote. Nothing was changed. Restart with the " + "most recent directory. Reported by " + from + "."));
        } else if (core.self.equals(listed)) {
            hold(new Founding(theirs.uuid(), theirs.initial(), false));
        } else if (theirs.complete()) {
            comeFromOutside(theirs);
        } else if (listed != null) {
            core.news.warn(listed); // not fatal: bootstrap may be complete elsewhere
        } else if (isFounder()) {
            mismatch(
                    from,
                    "its bootstrap record does not include this node: " + theirs.initial().voters());
        }
    }

    private boolean isFounder() {
        return core.founding.mayFound() && core.founding.initialNodes().contains(core.self.node());
    }

    /**
     * Follows an existing group without a vote, until a membership change adds this replica.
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
        // The record is sent to all once it is durable, and again in each round.
        hurry();
    }

    /**
     * Starts a round now and resets the backoff.
     */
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

    /**
     * Derived from the group's UUID, which spreads the first leaders of many groups over the hosts.
     */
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
            // The peer's incarnation may still be unknown; messages are routed by node.
            ReplicaId peer = newcomers.getOrDefault(node, anyOn(node));
            core.outbox.sendDurably(peer, core.founding.state(false));
        }
    }

    /**
     * Returns an address for whichever replica runs on the node; messages are routed by node.
     */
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

    /**
     * Returns a warning that names the missing hosts, or null if this replica waits for none.
     */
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
                core.self + " is one of the initial voters " + core.founding.initialNodes() + " and waits for " + missing + " to open the group. The first start needs all of them; later starts " + "need a majority. Until then the group is not created and nothing is " + "acknowledged. Start those hosts and open the group there under the " + "same name.");
    }

    private Fault waitsForOthers() {
        return new Fault(
                Fault.Code.FOUNDING_WAITS,
                core.self + " cannot bootstrap its group until " + silent + " confirm that they do not have it. They may be members if the group " + "already exists and this directory replaced a lost one. Until then " + "the group is not created and nothing is acknowledged. Start those " + "hosts. If one is already running, it has the group, so open the " + "group there. If one is permanently gone or never existed, remove it " + "from this host's peers and restart.");
    }

    private void mismatch(ReplicaId from, String what) {
        core.halt(
                new Fault(
                        Fault.Code.FOUNDING_MISMATCH,
                        core.self + " is configured with the initial voters " + core.founding.initialNodes() + " (bootstrap record: " + describe(core.founding.held()) + "), but " + from + " differs: " + what + ". This replica never acknowledged an entry. Give all initial" + " voters the same peers. If bootstrap was interrupted and one" + " of them lost its directory, empty the directories of all " + "initial voters and start again."));
    }
}
