package dev.lockstep.raft.model;

import org.jspecify.annotations.Nullable;

/**
 * The name of a Raft group: one replicated log and its state machine. Network frames and log
 * records carry the fixed-size {@link #key} instead of the name.
 *
 * @param name 1 to 64 characters from {@code A-Z a-z 0-9 . _ -}
 */
public record GroupId(String name) implements Comparable<GroupId> {
    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    public GroupId {
        Names.check("group id", name);
    }

    /**
     * Returns the ID with the given name.
     *
     * @throws IllegalArgumentException if the name is invalid
     */
    public static GroupId of(String name) {
        return new GroupId(name);
    }

    /**
     * Returns the group's 64-bit key on disk and on the wire: the FNV-1a hash of the name, mixed
     * with the SplitMix64 finalizer. It is the same on every host and in every version. If two
     * names collide, a host refuses to open the second.
     */
    public long key() {
        long hash = FNV_OFFSET;
        for (int i = 0; i < name.length(); i++) {
            hash = (hash ^ name.charAt(i)) * FNV_PRIME;
        }
        hash = (hash ^ (hash >>> 30)) * 0xbf58476d1ce4e5b9L;
        hash = (hash ^ (hash >>> 27)) * 0x94d049bb133111ebL;
        return hash ^ (hash >>> 31);
    }

    @Override
    public int compareTo(GroupId other) {
        return name.compareTo(other.name);
    }

    // Every write uses this record, and its generated methods are costly for the JIT compiler.
    @Override
    public boolean equals(@Nullable Object other) {
        return this == other || (other instanceof GroupId that && name.equals(that.name));
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }

    @Override
    public String toString() {
        return name;
    }
}
