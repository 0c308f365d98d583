package dev.lockstep.raft.benchmarks.replication.adapter;

import java.util.Locale;

/** The work that a RocksDB state machine does for each command. */
public enum StoreMode {
    /** Reads the old value and writes a new one. */
    UPDATE,
    /** Like {@link #UPDATE}, but Lockstep spends half of the same memory on a cache of rows. */
    CACHED,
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
        return this == UPDATE || this == CACHED || this == WHOLE || isSlow();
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
