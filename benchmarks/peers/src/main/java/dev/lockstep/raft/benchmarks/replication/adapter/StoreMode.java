package dev.lockstep.raft.benchmarks.replication.adapter;

import java.util.Locale;

/** The work that a RocksDB state machine does for each command. */
public enum StoreMode {
    /** Reads the old value and writes a new one. */
    UPDATE,
    /** Like {@link #UPDATE}, with ten times the rows, on one node. */
    LARGE,
    /** Like {@link #UPDATE}, but Lockstep does not partition its filters and indexes. */
    WHOLE,
    /** Like {@link #UPDATE}, with a cache for a tenth of the rows, on a disk that reads slowly. */
    SLOW,
    /** Like {@link #SLOW}, on one node, which then has the machine's CPUs to itself. */
    ALONE,
    /** Writes without reading, with each system's defaults. */
    PUT,
    /** Like {@link #PUT}, but Lockstep keeps no hash of the rows, and so looks up no old value. */
    UNHASHED;

    /** Returns whether commands read, so that both systems' databases are tuned for reads. */
    public boolean reads() {
        return this == UPDATE || this == LARGE || this == WHOLE || isSlow();
    }

    /** Returns the number of keys, and of the commands that fill the store. */
    public int keys() {
        return (this == LARGE ? 10 : 1) * StoreKeys.SCATTERED;
    }

    /** Returns the size of the cluster. */
    public int nodes() {
        return this == LARGE || this == ALONE ? 1 : 3;
    }

    /** Returns whether the store is larger than its cache, and on a slow disk. */
    public boolean isSlow() {
        return this == SLOW || this == ALONE;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
