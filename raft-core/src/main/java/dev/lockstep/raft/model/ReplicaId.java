package dev.lockstep.raft.model;

import java.util.UUID;

/**
 * Identifies one group's replica on one host. The incarnation is generated when the replica is
 * first stored. A host whose directory was wiped therefore returns as a different replica, and is
 * not trusted to hold the previous one's votes and entries.
 *
 * <p>The incarnation also encodes the replica's kind, so that no configuration or operator can
 * confuse the two: a witness has a version 8 (custom, RFC 9562) UUID, and a full replica has any
 * other version.
 *
 * @param node the host
 * @param incarnation a random ID, generated once per group and directory
 */
public record ReplicaId(NodeId node, UUID incarnation) implements Comparable<ReplicaId> {
    /** The UUID version of a witness's incarnation. */
    public static final int WITNESS_VERSION = 8;

    /**
     * Returns whether this is a witness, which votes and stores log positions but no commands or
     * state.
     */
    public boolean isWitness() {
        return incarnation.version() == WITNESS_VERSION;
    }

    @Override
    public int compareTo(ReplicaId other) {
        int byNode = node.compareTo(other.node);
        return byNode != 0 ? byNode : incarnation.compareTo(other.incarnation);
    }

    @Override
    public String toString() {
        return node + "/" + incarnation.toString().substring(0, 8);
    }
}
