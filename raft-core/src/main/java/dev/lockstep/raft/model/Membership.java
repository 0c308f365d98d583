package dev.lockstep.raft.model;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The members of a group, called a configuration in chapter 4 of the Raft dissertation. During
 * joint consensus, elections and commits need a majority of both {@code voters} and {@code
 * outgoing} (§4.3). All lists are sorted and immutable.
 *
 * @param voters the voting members; at least one
 * @param outgoing the voters of the previous configuration; empty except during joint consensus
 * @param learners the members that receive the log but do not vote, including outgoing voters that
 *     are being demoted
 * @param joining the learners that will be promoted once they have caught up
 */
public record Membership(
        List<ReplicaId> voters,
        List<ReplicaId> outgoing,
        List<ReplicaId> learners,
        List<ReplicaId> joining) {
    public Membership {
        voters = sorted("voter", voters);
        outgoing = sorted("outgoing voter", outgoing);
        learners = sorted("learner", learners);
        joining = sorted("joining learner", joining);
        if (voters.isEmpty()) {
            throw new IllegalArgumentException("a membership needs at least one voter");
        }
        for (ReplicaId learner : learners) {
            if (find(voters, learner.node()) != null) {
                throw new IllegalArgumentException(
                        learner.node() + " is named as voter and as learner");
            }
        }
        for (ReplicaId joiner : joining) {
            if (!learners.contains(joiner)) {
                throw new IllegalArgumentException(
                        joiner + " is listed as joining but is not a learner");
            }
        }
    }

    /** Creates a membership without joining learners. */
    public Membership(List<ReplicaId> voters, List<ReplicaId> outgoing, List<ReplicaId> learners) {
        this(voters, outgoing, learners, List.of());
    }

    /** Returns a membership that consists only of the given voters. */
    public static Membership ofVoters(List<ReplicaId> voters) {
        return new Membership(voters, List.of(), List.of());
    }

    /** Returns whether this is a joint configuration. */
    public boolean isJoint() {
        return !outgoing.isEmpty();
    }

    /** Returns whether the replica, with this exact incarnation, is a current or outgoing voter. */
    public boolean isVoter(ReplicaId replica) {
        return voters.contains(replica) || outgoing.contains(replica);
    }

    /** Returns whether any current or outgoing voter is a witness. */
    public boolean hasWitnesses() {
        return witnesses(voters) + witnesses(outgoing) > 0;
    }

    /** Returns the number of witnesses in a list. */
    public static int witnesses(List<ReplicaId> replicas) {
        int witnesses = 0;
        for (int i = 0; i < replicas.size(); i++) {
            witnesses += replicas.get(i).isWitness() ? 1 : 0;
        }
        return witnesses;
    }

    /** Returns whether the replica, with this exact incarnation, is a voter or learner. */
    public boolean contains(ReplicaId replica) {
        return isVoter(replica) || learners.contains(replica);
    }

    /** Returns the voter or learner on a node, or {@code null} if there is none. */
    public @Nullable ReplicaId on(NodeId node) {
        ReplicaId found = find(voters, node);
        if (found == null) {
            found = find(outgoing, node);
        }
        return found != null ? found : find(learners, node);
    }

    /** Returns all members, sorted and without duplicates. */
    public List<ReplicaId> replicas() {
        TreeMap<ReplicaId, ReplicaId> all = new TreeMap<>();
        voters.forEach(r -> all.put(r, r));
        outgoing.forEach(r -> all.put(r, r));
        learners.forEach(r -> all.put(r, r));
        return List.copyOf(all.values());
    }

    private static @Nullable ReplicaId find(List<ReplicaId> replicas, NodeId node) {
        for (ReplicaId replica : replicas) {
            if (replica.node().equals(node)) {
                return replica;
            }
        }
        return null;
    }

    private static List<ReplicaId> sorted(String role, List<ReplicaId> replicas) {
        List<ReplicaId> sorted = new ArrayList<>(replicas);
        sorted.sort(null);
        for (int i = 1; i < sorted.size(); i++) {
            if (sorted.get(i).node().equals(sorted.get(i - 1).node())) {
                throw new IllegalArgumentException(
                        role + " " + sorted.get(i).node() + " is named twice");
            }
        }
        return List.copyOf(sorted);
    }
}
