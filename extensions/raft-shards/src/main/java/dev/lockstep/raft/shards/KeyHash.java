package dev.lockstep.raft.shards;

/** Maps keys to shards. Stored data depends on this function, so it must never change. */
final class KeyHash {
    private KeyHash() {}

    /** Returns 64-bit FNV-1a, mixed with the SplitMix64 finalizer. */
    static long of(byte[] key) {
        long hash = 0xcbf29ce484222325L;
        for (byte each : key) {
            hash = (hash ^ (each & 0xff)) * 0x100000001b3L;
        }
        hash = (hash ^ (hash >>> 30)) * 0xbf58476d1ce4e5b9L;
        hash = (hash ^ (hash >>> 27)) * 0x94d049bb133111ebL;
        return hash ^ (hash >>> 31);
    }

    static int shardOf(byte[] key, int count) {
        return (int) Long.remainderUnsigned(of(key), count);
    }
}
