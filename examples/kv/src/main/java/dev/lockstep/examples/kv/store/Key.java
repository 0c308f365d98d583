package dev.lockstep.examples.kv.store;

import dev.lockstep.raft.model.Payload;

/**
 * A key, ordered by its {@link #hash} and then by its bytes.
 *
 * <p>A SCAN cursor is a value of that 52-bit hash. It is thus a plain number, as clients expect
 * (some store it in a double), and is valid on every node and across restarts. A scan returns each
 * key that exists throughout it exactly once. Keys with equal hashes are rare and are returned
 * together.
 */
public final class Key implements Comparable<Key> {
    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;
    private static final int HASH_SHIFT = 12;

    private final Payload bytes;
    private final long hash;

    Key(Payload bytes, long hash) {
        this.bytes = bytes;
        this.hash = hash;
    }

    public static Key of(Payload bytes) {
        return new Key(bytes, hashOf(bytes));
    }

    public static Key of(String text) {
        return of(Payload.of(text));
    }

    /** Returns the smallest possible key with the given hash. */
    static Key firstAt(long hash) {
        return new Key(Payload.EMPTY, hash);
    }

    public Payload bytes() {
        return bytes;
    }

    /** Returns the hash, from 0 to 2^52 - 1. */
    long hash() {
        return hash;
    }

    /**
     * FNV-1a with the SplitMix64 finalizer. The results of logged commands depend on it, so it must
     * not change.
     */
    private static long hashOf(Payload bytes) {
        long hash = FNV_OFFSET;
        for (int i = 0; i < bytes.size(); i++) {
            hash = (hash ^ (bytes.byteAt(i) & 0xff)) * FNV_PRIME;
        }
        hash = (hash ^ (hash >>> 30)) * 0xbf58476d1ce4e5b9L;
        hash = (hash ^ (hash >>> 27)) * 0x94d049bb133111ebL;
        return (hash ^ (hash >>> 31)) >>> HASH_SHIFT;
    }

    @Override
    public int compareTo(Key other) {
        int byHash = Long.compare(hash, other.hash);
        if (byHash != 0) {
            return byHash;
        }
        return bytes.equals(other.bytes)
                ? 0
                : bytes.asByteBuffer().compareTo(other.bytes.asByteBuffer());
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Key that && hash == that.hash && bytes.equals(that.bytes);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(hash);
    }

    @Override
    public String toString() {
        return bytes.asString();
    }
}
