package dev.lockstep.raft.core.membership;

import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.state.BootstrapState;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.KnownLeader;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.core.state.RoleTransitions;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.InstallPosition;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.RequestPreVote;
import dev.lockstep.raft.message.RequestSleep;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.TimeoutNow;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;

/**
 * Detects a group that was bootstrapped twice. A node that lost its directory and knows only the
 * initial voters creates a second group with the same name, and must halt when it learns of the
 * first.
 *
 * <p>A sole voter requests the bootstrap record of each host that it connects to. It ignores leader
 * and candidate messages from a non-member until that replica has responded, because entries of two
 * groups can have equal positions. This delays nothing, since only the sole voter can lead its
 * group.
 */
public final class DuplicateBootstrapDetector {
    private final Environment env;
    private final BootstrapState bootstrap;
    private final Outbox outbox;
    private final KnownLeader knownLeader;
    private final Configurations configurations;
    private final NonMembers nonMembers;
    private final RoleTransitions transitions;

    public DuplicateBootstrapDetector(
            Environment env,
            BootstrapState bootstrap,
            Outbox outbox,
            KnownLeader knownLeader,
            Configurations configurations,
            NonMembers nonMembers,
            RoleTransitions transitions) {
        this.env = env;
        this.bootstrap = bootstrap;
        this.outbox = outbox;
        this.knownLeader = knownLeader;
        this.configurations = configurations;
        this.nonMembers = nonMembers;
        this.transitions = transitions;
    }

    /** Queries the hosts known at startup, which may be older than this replica. */
    public void queryKnownHosts() {
        bootstrap.others().forEach(this::onConnected);
    }

    /** Queries a reachable host that is not a member. */
    public void onConnected(NodeId node) {
        if (isSoleVoter() && configurations.membership().on(node) == null) {
            ask(node);
        }
    }

    /** Returns whether to drop a message because it may come from the older group. */
    public boolean isSuspect(ReplicaId from, Message message) {
        if (!isFromLeaderOrCandidate(message)
                || !isSoleVoter()
                || configurations.membership().contains(from)
                || from.equals(knownLeader.replica()) // it made this replica the sole voter
                || from.equals(nonMembers.on(from.node(), configurations.membership()))) {
            return false;
        }
        ask(from.node());
        return true;
    }

    private static boolean isFromLeaderOrCandidate(Message message) {
        return message instanceof AppendEntries
                || message instanceof Heartbeat
                || message instanceof InstallSnapshot
                || message instanceof InstallPosition
                || message instanceof RequestSleep
                || message instanceof TimeoutNow
                || message instanceof RequestPreVote
                || message instanceof RequestVote;
    }

    private boolean isSoleVoter() {
        if (!bootstrap.isComplete()) {
            return false;
        }
        Membership membership = configurations.membership();
        return membership.voters().size() == 1
                && !membership.isJoint()
                && membership.isVoter(env.self());
    }

    private void ask(NodeId node) {
        outbox.sendDurably(Outbox.anyOn(node), bootstrap.state(false));
    }

    /**
     * Halts and returns true if the message comes from a group that another incarnation of this
     * node bootstrapped. This applies only to a sole voter or during bootstrap: a larger group
     * ignores hosts left over from an older one.
     */
    public boolean haltIfDuplicate(ReplicaId from, FoundingState state) {
        Founding held = bootstrap.held();
        Founding theirs = state.founding();
        if (held == null
                || theirs == null
                || !theirs.complete()
                || held.sameAs(theirs)
                || !held.initial().contains(env.self())
                || (bootstrap.isComplete() && !isSoleVoter())) {
            return false;
        }
        ReplicaId former = theirs.initial().on(env.self().node());
        if (former == null || former.equals(env.self())) {
            return false;
        }
        transitions.halt(duplicateFault(former, from, held, theirs));
        return true;
    }

    private Fault duplicateFault(ReplicaId former, ReplicaId from, Founding held, Founding theirs) {
        return new Fault(
                Fault.Code.FOUNDING_MISMATCH,
                env.self()
                        + " bootstrapped group "
                        + held.uuid()
                        + ", but "
                        + from
                        + " belongs to another group of the same name, "
                        + theirs.uuid()
                        + ", which "
                        + former
                        + " bootstrapped on this node with another directory. Neither group has"
                        + " the other's acknowledged writes. This replica has stopped; nothing "
                        + "was erased. If this directory replaced a lost one, the other group "
                        + "is the real one: move this directory aside, start the node with an "
                        + "empty one and the other hosts as peers, and replace it through a "
                        + "membership change. If the node was earlier started without its "
                        + "directory by mistake, this group is the real one: start with empty "
                        + "directories on the hosts that joined the other.");
    }
}
