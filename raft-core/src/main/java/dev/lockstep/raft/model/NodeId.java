package dev.lockstep.raft.model;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The name of a host in a cluster. It is an identity, not an address: a host keeps its node ID when
 * its address changes.
 *
 * @param value 1 to 64 characters from {@code A-Z a-z 0-9 . _ -}
 */
public record NodeId(String value) implements Comparable<NodeId> {
    /**
     * Recent ids by hash, so that the memberships of many groups share them. A race or a collision
     * only costs a duplicate.
     */
    private static final @Nullable NodeId[] RECENT = new NodeId[64];

    public NodeId {
        Names.check("node id", value);
    }

    /**
     * Returns the ID with the given name.
     *
     * @throws IllegalArgumentException if the name is invalid
     */
    public static NodeId of(String value) {
        int slot = Objects.hashCode(value) & (RECENT.length - 1);
        NodeId id = RECENT[slot];
        if (id == null || !id.value.equals(value)) {
            id = new NodeId(value);
            RECENT[slot] = id;
        }
        return id;
    }

    @Override
    public int compareTo(NodeId other) {
        return value.compareTo(other.value);
    }

    // Every write uses this record, and its generated methods are costly for the JIT compiler.
    @Override
    public boolean equals(@Nullable Object other) {
        return this == other || (other instanceof NodeId that && value.equals(that.value));
    }

    @Override
    public int hashCode() {
        return value.hashCode();
    }

    @Override
    public String toString() {
        return value;
    }
}
