package dev.lockstep.raft.model;

import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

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
     * Recent IDs by hash, two per bucket, so that memberships, votes and messages share them and
     * compare by identity. A race or an eviction only costs a duplicate.
     */
    private static final @Nullable ReplicaId[] RECENT = new ReplicaId[1 << 14];

    /**
     * Returns the ID whose incarnation has the given halves, reusing a recent instance if possible.
     * Thread-safe.
     */
    public static ReplicaId of(NodeId node, long mostSignificantBits, long leastSignificantBits) {
        int slot = Long.hashCode(mostSignificantBits ^ leastSignificantBits) & (RECENT.length - 2);
        ReplicaId newer = RECENT[slot];
        if (newer != null && newer.matches(node, mostSignificantBits, leastSignificantBits)) {
            return newer;
        }
        ReplicaId older = RECENT[slot + 1];
        if (older != null && older.matches(node, mostSignificantBits, leastSignificantBits)) {
            return older;
        }
        ReplicaId id = new ReplicaId(node, new UUID(mostSignificantBits, leastSignificantBits));
        RECENT[slot + 1] = newer;
        RECENT[slot] = id;
        return id;
    }

    private boolean matches(NodeId otherNode, long high, long low) {
        return incarnation.getMostSignificantBits() == high
                && incarnation.getLeastSignificantBits() == low
                && node.equals(otherNode);
    }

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

    // Every write uses this record, and its generated methods are costly for the JIT compiler.
    @Override
    public boolean equals(@Nullable Object other) {
        return this == other
                || (other instanceof ReplicaId that
                        && Objects.equals(incarnation, that.incarnation)
                        && Objects.equals(node, that.node));
    }

    @Override
    public int hashCode() {
        return 31 * Objects.hashCode(node) + Objects.hashCode(incarnation);
    }

    @Override
    public String toString() {
        return node + "/" + incarnation.toString().substring(0, 8);
    }
}
