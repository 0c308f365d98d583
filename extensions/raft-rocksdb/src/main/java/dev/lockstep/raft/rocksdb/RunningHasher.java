package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.spi.StateHasher;
import java.util.function.LongSupplier;

/** Offers a store's running hash for comparisons by time. */
record RunningHasher(Store store) implements StateHasher {
    /** Returns 0, because the hash is the same as the machine's {@code stateHash}. */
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
