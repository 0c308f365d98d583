package dev.lockstep.raft.benchmarks.replication.adapter;

import java.util.Locale;

/** The work that a RocksDB state machine does for each command. */
public enum StoreMode {
    /** Reads the old value and writes a new one. */
    UPDATE,
    /** Like {@link #UPDATE}, but Lockstep spends half of the same memory on a cache of rows. */
    CACHED,
    /** Like {@link #UPDATE}, with a cache for a tenth of the rows, on a disk that reads slowly. */
    SLOW,
    /** Writes without reading, with each system's defaults. */
    PUT,
    /** Like {@link #PUT}, but Lockstep keeps no hash of the rows, and so looks up no old value. */
    UNHASHED;

    /** Returns whether commands read, so that both systems' databases are tuned for reads. */
    public boolean reads() {
        return this == UPDATE || this == CACHED || this == SLOW;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
