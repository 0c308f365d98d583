package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.spi.StateHasher;
import java.util.function.LongSupplier;

/** Offers a store's running hash for comparisons by time. */
record RunningHasher(Store store) implements StateHasher {
    /**
     * Returns 0, because hosts of 0.5 have no hasher and report the same hash as their {@code
     * stateHash}.
     */
    @Override
    public long scheme() {
        return 0;
    }

    @Override
    public LongSupplier capture() {
        long hash = store.batch().hash().orElseThrow();
        return () -> hash;
    }
}
