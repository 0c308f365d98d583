package dev.lockstep.raft.rocksdb;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Writes to a database, and fails instead of waiting for disk space. RocksDB blocks a stopped write
 * for as long as it hopes to recover, which would hold a shared apply thread and prevent closing.
 * Thread-safe.
 */
final class Writer implements AutoCloseable {
    private static final long POLL_NANOS = 1_000_000;

    private final RocksDB db;
    private final WriteOptions waiting;
    private final WriteOptions immediate;
    private final AtomicLong stoppedNanos = new AtomicLong();

    /** Whether writes are stopped for a compaction that has no space. */
    private volatile boolean lacksSpace;

    /** The background errors that are known to have left the database writable. */
    private volatile long harmlessErrors;

    Writer(RocksDB db, WriteOptions options) {
        this.db = db;
        waiting = options;
        immediate = new WriteOptions().setDisableWAL(true).setNoSlowdown(true);
    }

    void write(WriteBatch batch) throws RocksDBException {
        long earlierErrors = backgroundErrors();
        long errorsBefore = -1;
        while (!tryWrite(batch)) {
            if (db.getLongProperty("rocksdb.is-write-stopped") == 0) {
                db.write(waiting, batch); // only delayed, so that compaction keeps up
                break;
            }
            // Any other background error fails the next attempt, and so does a flush without space.
            long errors = backgroundErrors();
            if (lacksSpace || (errorsBefore >= 0 && errors > errorsBefore)) {
                if (tryWrite(batch)) {
                    break;
                }
                lacksSpace = true;
                String reason = "writes are stopped until a compaction has space";
                throw new RocksDBException(
                        reason, new Status(Status.Code.IOError, Status.SubCode.NoSpace, reason));
            }
            errorsBefore = errors;
            long startNanos = System.nanoTime();
            LockSupport.parkNanos(POLL_NANOS);
            stoppedNanos.addAndGet(System.nanoTime() - startNanos);
        }
        lacksSpace = false;
        harmlessErrors = earlierErrors;
    }

    /** Returns whether anything has failed since the last successful write began. */
    boolean mayRefuse() throws RocksDBException {
        return lacksSpace || backgroundErrors() != harmlessErrors;
    }

    /** Returns how long stopped writes have waited. RocksDB counts only the delayed ones. */
    long stoppedNanos() {
        return stoppedNanos.get();
    }

    /** Returns how many flushes and compactions have failed. */
    long backgroundErrors() throws RocksDBException {
        return db.getLongProperty("rocksdb.background-errors");
    }

    /** Throws the error that makes the database refuse writes, if there is one. */
    void checkWritable() throws RocksDBException {
        try (WriteBatch empty = new WriteBatch()) {
            boolean unusedWritten = tryWrite(empty);
        }
    }

    /** Returns false if the write would have to wait. */
    private boolean tryWrite(WriteBatch batch) throws RocksDBException {
        try {
            db.write(immediate, batch);
            return true;
        } catch (RocksDBException e) {
            if (e.getStatus() != null && e.getStatus().getCode() == Status.Code.Incomplete) {
                return false;
            }
            throw e;
        }
    }

    /**
     * Returns whether RocksDB recovers from an error by itself, once the disk has space for a write
     * buffer. A failed fsync does not count, whatever its cause.
     */
    static boolean isFull(RocksDBException error) {
        Status status = error.getStatus();
        return status != null
                && status.getSubCode() == Status.SubCode.NoSpace
                && !String.valueOf(error.getMessage()).matches("(?s).*While f(data)?sync.*");
    }

    @Override
    public void close() {
        immediate.close();
    }
}
