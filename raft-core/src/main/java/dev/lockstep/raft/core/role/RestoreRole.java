package dev.lockstep.raft.core.role;

import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Starts a group that was restored on several voters. Each has a {@linkplain Founding#provisional
 * provisional record} that identifies the backup. The first voter by name collects the incarnations
 * of those with an equal record and creates the bootstrap record, which {@link BootstrapRole} then
 * confirms. Its random UUID makes every restore a history of its own.
 *
 * <p>Only the first voter stores the data, because the raised positions depend on a clock. The
 * record lists the others as learners, so they vote but cannot lead with an empty log. The first
 * voter's log ends with the configuration that makes them voters.
 */
final class RestoreRole extends RoleState {
    private final Founding provisional;
    private final List<NodeId> voters;

    /** The replicas known to have restored the same backup, including this one. */
    private final TreeMap<NodeId, ReplicaId> restored = new TreeMap<>();

    private long nextRoundNanos;
    private long waitNanos;

    RestoreRole(RaftState state, RoleManager roles, Founding provisional) {
        super(state, roles);
        this.provisional = provisional;
        voters = nodes(provisional);
        restored.put(state.env.self().node(), state.env.self());
        nextRoundNanos = state.env.now();
        waitNanos = state.env.heartbeatNanos();
    }

    static List<NodeId> nodes(Founding founding) {
        return founding.initial().replicas().stream().map(ReplicaId::node).toList();
    }

    @Override
    public Role role() {
        return Role.FOUNDING;
    }

    @Override
    public long deadlineNanos() {
        return nextRoundNanos;
    }

    @Override
    public void onDeadline() {
        long longestNanos = state.env.electionTimeoutNanos();
        if (waitNanos == longestNanos) {
            state.notifier.waits(waitingWarning());
        }
        nextRoundNanos = state.env.now() + waitNanos;
        waitNanos = Math.min(2 * waitNanos, longestNanos);
        voters.forEach(this::onConnected);
    }

    @Override
    public void onConnected(NodeId peer) {
        if (!peer.equals(state.env.self().node())) {
            state.outbox.sendDurably(Outbox.anyOn(peer), state.bootstrap.state(false));
        }
    }

    @Override
    public void onMessage(ReplicaId from, Message message) {
        throw new AssertionError("a restored replica handles only bootstrap messages");
    }

    @Override
    public void onFoundingState(ReplicaId from, FoundingState message) {
        Founding theirs = message.founding();
        if (theirs != null && theirs.isProvisional()) {
            compare(from, theirs);
        } else if (theirs != null) {
            adopt(from, theirs);
        }
        super.onFoundingState(from, message);
    }

    private void compare(ReplicaId from, Founding theirs) {
        if (!provisional.sameAs(theirs)) {
            mismatch(
                    from,
                    (voters.equals(nodes(theirs))
                                    ? "restored a different backup, or used other floors"
                                    : "was restored for the voters " + nodes(theirs))
                            + ". Nothing was served. Restore the same files with the same"
                            + " options into an empty directory on every voter, and restart the"
                            + " hosts that have stopped.");
            state.outbox.sendAfterHalt(from, state.bootstrap.state(true));
            return;
        }
        restored.put(from.node(), from);
        if (state.env.self().node().equals(voters.get(0))
                && restored.keySet().containsAll(voters)) {
            List<ReplicaId> all = voters.stream().map(restored::get).toList();
            confirm(
                    new Founding(
                            new UUID(state.env.random().nextLong(), state.env.random().nextLong()),
                            new Membership(
                                    all.subList(0, 1), List.of(), all.subList(1, all.size())),
                            false));
        }
    }

    private void adopt(ReplicaId from, Founding theirs) {
        if (!theirs.initial().contains(state.env.self())) {
            mismatch(
                    from,
                    "has history "
                            + theirs.uuid()
                            + ", which started without this directory. This replica has served"
                            + " nothing. If that is the group you want, start this node with an"
                            + " empty directory and add it through a membership change."
                            + " Otherwise stop every voter and restore on each again.");
        } else if (theirs.complete()) {
            roles.halt(BootstrapRole.reverted(state.env.self(), from));
        } else {
            confirm(theirs);
        }
    }

    private void confirm(Founding founding) {
        state.bootstrap.hold(founding);
        state.configurations.restartAt(0, founding.initial(), true);
        state.notifier.waits(null);
        roles.become(new BootstrapRole(state, roles));
    }

    @Override
    public List<NodeId> awaited() {
        List<NodeId> missing = voters.stream().filter(node -> !restored.containsKey(node)).toList();
        return missing.isEmpty() ? voters.subList(0, 1) : missing;
    }

    private Fault waitingWarning() {
        return new Fault(
                Fault.Code.FOUNDING_WAITS,
                state.env.self()
                        + " was restored for the voters "
                        + voters
                        + " and waits for "
                        + awaited()
                        + ". The first start needs all of them, and nothing is served until then."
                        + " Run the same restore on those nodes, list them as peers and start"
                        + " them. If one is a witness, restore again on the others without it in"
                        + " --voters, and add it afterwards.");
    }

    private void mismatch(ReplicaId from, String what) {
        roles.halt(
                new Fault(
                        Fault.Code.FOUNDING_MISMATCH,
                        state.env.self()
                                + " was restored for the voters "
                                + voters
                                + ", but "
                                + from
                                + " "
                                + what));
    }
}
