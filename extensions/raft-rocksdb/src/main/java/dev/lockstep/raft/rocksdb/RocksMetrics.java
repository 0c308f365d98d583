package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.spi.StoreMetrics;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Reads the properties of a store's current database. RocksDB keeps them without statistics. */
final class RocksMetrics implements StoreMetrics {
    private final Supplier<@Nullable Batch> current;
    private final Budget budget;

    /** A brief native call. */
    interface Probe {
        long read(RocksDB db) throws RocksDBException;

        /**
         * Gives up if the database is closing. Unlike {@code lock}, {@code tryLock} also does not
         * queue behind a close that waits for a stalled write.
         */
        default OptionalLong tryRead(Lock keepsOpen, Supplier<@Nullable RocksDB> unlessClosed) {
            if (!keepsOpen.tryLock()) {
                return OptionalLong.empty();
            }
            try {
                RocksDB db = unlessClosed.get();
                return db == null ? OptionalLong.empty() : OptionalLong.of(read(db));
            } catch (RocksDBException e) {
                return OptionalLong.empty();
            } finally {
                keepsOpen.unlock();
            }
        }
    }

    private record Budget(RocksMemory memory) implements Cache {
        @Override
        public long usedBytes() {
            return memory.usedBytes();
        }

        @Override
        public long limitBytes() {
            return memory.limitBytes();
        }
    }

    RocksMetrics(Supplier<@Nullable Batch> current, RocksMemory memory) {
        this.current = current;
        budget = new Budget(memory);
    }

    @Override
    public OptionalLong sizeBytes() {
        Batch batch = current.get();
        long heldBytes = batch == null ? 0 : batch.database().held.bytes();
        return read(
                db ->
                        heldBytes
                                + db.getAggregatedLongProperty("rocksdb.live-sst-files-size")
                                + db.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables"));
    }

    @Override
    public OptionalLong pendingCompactionBytes() {
        return read(
                db -> db.getAggregatedLongProperty("rocksdb.estimate-pending-compaction-bytes"));
    }

    @Override
    public Optional<Boolean> isStalled() {
        OptionalLong signs =
                read(
                        db ->
                                db.getLongProperty("rocksdb.is-write-stopped")
                                        | db.getLongProperty("rocksdb.actual-delayed-write-rate"));
        return signs.isPresent() ? Optional.of(signs.getAsLong() != 0) : Optional.empty();
    }

    @Override
    public OptionalLong stalledNanos() {
        Batch batch = current.get();
        long stoppedNanos = batch == null ? 0 : batch.database().stoppedNanos();
        return read(
                db -> {
                    String micros =
                            db.getMapProperty("rocksdb.dbstats").get("db.user_write_stall_micros");
                    if (micros == null) {
                        throw new RocksDBException("this version reports no stall time");
                    }
                    return stoppedNanos + TimeUnit.MICROSECONDS.toNanos(Long.parseLong(micros));
                });
    }

    @Override
    public Optional<Cache> cache() {
        return Optional.of(budget);
    }

    private OptionalLong read(Probe probe) {
        Batch batch = current.get();
        return batch == null ? OptionalLong.empty() : batch.database().measure(probe);
    }
}
