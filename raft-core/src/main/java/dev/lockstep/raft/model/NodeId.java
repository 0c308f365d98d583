package dev.lockstep.raft.model;

/**
 * The name of a host in a cluster. It is an identity, not an address: a host keeps its node ID when
 * its address changes.
 *
 * @param value 1 to 64 characters from {@code A-Z a-z 0-9 . _ -}
 */
public record NodeId(String value) implements Comparable<NodeId> {
    public NodeId {
        Names.check("node id", value);
    }

    /**
     * Returns the ID with the given name.
     *
     * @throws IllegalArgumentException if the name is invalid
     */
    public static NodeId of(String value) {
        return new NodeId(value);
    }

    @Override
    public int compareTo(NodeId other) {
        return value.compareTo(other.value);
    }

    @Override
    public String toString() {
        return value;
    }
}
