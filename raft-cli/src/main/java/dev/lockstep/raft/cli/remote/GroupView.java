package dev.lockstep.raft.cli.remote;

import dev.lockstep.raft.admin.api.FaultInfo;
import dev.lockstep.raft.admin.api.GroupDetail;
import dev.lockstep.raft.admin.api.GroupInfo;
import dev.lockstep.raft.admin.api.Members;
import dev.lockstep.raft.admin.api.PeerInfo;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.model.Fault;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Answers questions about one report on a group. */
public record GroupView(GroupDetail detail) {
    public boolean isFromLeader() {
        return detail.status().role().equals("LEADER");
    }

    /** Returns the leader, or fails with a retryable error. */
    public String leader() {
        String leader = detail.status().leader();
        if (leader == null) {
            throw unavailable();
        }
        return leader;
    }

    /** Returns the configuration, or fails with a retryable error. */
    public Members members() {
        Members members = detail.status().members();
        if (members == null) {
            throw unavailable();
        }
        return members;
    }

    /** Returns whether no change is under way. */
    public boolean isSettled() {
        return members().committed() && members().outgoing().isEmpty();
    }

    public boolean isMember(String node) {
        return isVoter(node) || members().learners().contains(node);
    }

    public boolean isVoter(String node) {
        return members().voters().contains(node);
    }

    public boolean isWitness(String node) {
        return members().witnesses().contains(node);
    }

    /** Returns whether the node votes, or will when it has caught up. */
    public boolean willVote(String node) {
        return isVoter(node) || members().joining().contains(node);
    }

    /**
     * Finds a node's replica. For a while, the leader also lists a replaced incarnation: first, and
     * as unreachable.
     */
    public Optional<PeerInfo> peer(String node) {
        return detail.peers().stream()
                .filter(peer -> peer.node().equals(node))
                .reduce((first, next) -> first.reachable() && !next.reachable() ? first : next);
    }

    /** Returns whether the leader reports that it cannot reach the node. */
    public boolean isDown(String node) {
        return peer(node).filter(peer -> !peer.reachable()).isPresent();
    }

    /** Returns whether the node is the leader, or the leader reports that it can reach the node. */
    public boolean isUp(String node) {
        return node.equals(detail.status().leader())
                || peer(node).filter(PeerInfo::reachable).isPresent();
    }

    /** Returns the preferred node if it has a current full replica, or else the reporting node. */
    public String fullReplica(String preferred) {
        return !isWitness(preferred) && peer(preferred).filter(PeerInfo::caughtUp).isPresent()
                ? preferred
                : detail.status().node();
    }

    /** Returns the members that store the state, with {@link #fullReplica} first. */
    public Set<String> fullReplicas(String preferred) {
        Set<String> nodes = new LinkedHashSet<>(List.of(fullReplica(preferred)));
        nodes.add(detail.status().node());
        Members members = members();
        nodes.addAll(members.voters());
        nodes.addAll(members.outgoing());
        nodes.addAll(members.learners());
        nodes.removeAll(members.witnesses());
        return nodes;
    }

    /** Returns whether a replica, in a later report, is empty or lacks what it has acknowledged. */
    public boolean lacksData(GroupInfo replica) {
        long acknowledged = peer(replica.node()).map(PeerInfo::match).orElse(0L);
        return isOtherIncarnation(replica) || replica.lastIndex() < Math.max(1, acknowledged);
    }

    /**
     * A replica on a wiped disk installs a snapshot that is offered to its predecessor, so its data
     * does not show that it is the member. It also reports {@code AMNESIA} after its replacement,
     * until it has received that configuration, but it is not a voter before then.
     */
    private boolean isOtherIncarnation(GroupInfo replica) {
        FaultInfo fault = replica.fault();
        Members known = replica.members();
        return fault != null
                && fault.code().equals(Fault.Code.AMNESIA.name())
                && (isVoter(replica.node())
                        || (known != null && known.index() >= members().index()));
    }

    /** Returns whether a replica, in a later report, is the one that the leader replicates to. */
    public boolean takesPart(GroupInfo replica) {
        boolean installing =
                detail.snapshotTransfers().stream()
                        .anyMatch(
                                each ->
                                        each.to().equals(replica.node())
                                                && each.transferredBytes() > 0);
        return replica.leader() != null
                && !isOtherIncarnation(replica)
                && (installing || !lacksData(replica));
    }

    public static String role(Members members, String node) {
        if (members.joining().contains(node)) {
            return "joining member";
        } else if (members.witnesses().contains(node)) {
            return "witness";
        }
        return members.learners().contains(node) ? "learner" : "voter";
    }

    private CommandException unavailable() {
        GroupInfo status = detail.status();
        if (status.role().equals("FOUNDING")) {
            return new CommandException(
                    Exit.REFUSED,
                    "the group has not started on node "
                            + status.node()
                            + ". A new group is pending until every founder has opened it, so"
                            + " finish any rollout; otherwise run 'lockstep status'",
                    true);
        }
        return new CommandException(
                Exit.REFUSED,
                "there is no leader; run 'lockstep status' and start the voters that are down",
                true);
    }
}
