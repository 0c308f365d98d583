package dev.lockstep.raft.rocksdb;

import org.rocksdb.HyperClockCache;
import org.rocksdb.RocksDB;

/** Loads the rocksdbjni that the application supplies. This class must load with any version. */
final class RocksLibrary {
    private RocksLibrary() {}

    /**
     * Loads the native library.
     *
     * @throws IllegalStateException if rocksdbjni is too old
     */
    static void load() {
        try {
            // The newest class that this module uses. A test of the version could refuse a fork or
            // a repackaged jar that works.
            Class<?> unused = HyperClockCache.class;
        } catch (NoClassDefFoundError e) {
            throw new IllegalStateException(
                    "The RocksDB store cannot start because org.rocksdb:rocksdbjni is missing or"
                            + " too old: "
                            + e
                            + ". Nothing was changed. Another dependency may have brought that"
                            + " version, so declare the one that raft-rocksdb depends on.",
                    e);
        }
        RocksDB.loadLibrary();
    }
}
