package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/** Write stalls, scripted. {@link FullVolumeTest} has real ones, but cannot run everywhere. */
class WriterTest {
    private enum Attempt {
        ACCEPTED,
        DELAYED,
        STOPPED,
        STOPPED_AFTER_FAILED_COMPACTION,
        FAILED
    }

    private final ScriptedDatabase db = new ScriptedDatabase();
    private final WriteOptions waiting = new WriteOptions();
    private final Writer writer = new Writer(db, waiting);

    private static final class ScriptedDatabase extends RocksDB {
        final Queue<Attempt> script = new ArrayDeque<>();
        final List<WriteBatch> written = new ArrayList<>();
        private Attempt last;
        private long errors;

        ScriptedDatabase() {
            super(0);
        }

        @Override
        public void write(WriteOptions options, WriteBatch batch) throws RocksDBException {
            if (options.noSlowdown()) {
                last = script.remove();
                errors += last == Attempt.STOPPED_AFTER_FAILED_COMPACTION ? 1 : 0;
                if (last != Attempt.ACCEPTED) {
                    throw error(
                            last == Attempt.FAILED ? Status.Code.IOError : Status.Code.Incomplete,
                            Status.SubCode.None,
                            last.name());
                }
            } else {
                assertThat(last).as("state at a write that may block").isEqualTo(Attempt.DELAYED);
            }
            written.add(batch);
        }

        @Override
        public long getLongProperty(String name) {
            return switch (name) {
                case "rocksdb.is-write-stopped" -> last == Attempt.DELAYED ? 0 : 1;
                case "rocksdb.background-errors" -> errors;
                default -> throw new AssertionError(name);
            };
        }
    }

    @BeforeAll
    static void loadLibrary() {
        RocksDB.loadLibrary();
    }

    @AfterEach
    void close() {
        writer.close();
        waiting.close();
    }

    private static RocksDBException error(Status.Code code, Status.SubCode sub, String message) {
        return new RocksDBException(message, new Status(code, sub, message));
    }

    private void assertWrittenOnce(Attempt... attempts) throws RocksDBException {
        db.script.addAll(List.of(attempts));
        db.written.clear();
        try (WriteBatch batch = new WriteBatch()) {
            writer.write(batch);
            assertThat(db.written).containsExactly(batch);
        }
        assertThat(db.script).isEmpty();
    }

    private void assertFails(boolean isFull, Attempt... attempts) {
        db.script.addAll(List.of(attempts));
        db.written.clear();
        try (WriteBatch batch = new WriteBatch()) {
            assertThatThrownBy(() -> writer.write(batch))
                    .isInstanceOfSatisfying(
                            RocksDBException.class,
                            e -> assertThat(Writer.isFull(e)).isEqualTo(isFull));
        }
        assertThat(db.written).isEmpty();
        assertThat(db.script).isEmpty();
    }

    @Test
    void delayedWriteWaitsInRocksDb() throws RocksDBException {
        assertWrittenOnce(Attempt.DELAYED);
        assertThat(writer.stoppedNanos()).isZero();
    }

    @Test
    void stoppedWriteIsRetriedDespiteAnEarlierError() throws RocksDBException {
        assertWrittenOnce(
                Attempt.STOPPED_AFTER_FAILED_COMPACTION,
                Attempt.STOPPED,
                Attempt.STOPPED,
                Attempt.ACCEPTED);
        assertThat(writer.stoppedNanos()).isPositive();
    }

    @Test
    void failedCompactionFailsStoppedWritesUntilOneSucceeds() throws RocksDBException {
        assertFails(
                true, Attempt.STOPPED, Attempt.STOPPED_AFTER_FAILED_COMPACTION, Attempt.STOPPED);
        assertFails(true, Attempt.STOPPED, Attempt.STOPPED);
        assertWrittenOnce(Attempt.STOPPED, Attempt.ACCEPTED);
        assertWrittenOnce(Attempt.STOPPED, Attempt.STOPPED, Attempt.ACCEPTED);
    }

    @Test
    void otherBackgroundErrorIsNotAFullDisk() {
        assertFails(
                false, Attempt.STOPPED, Attempt.STOPPED_AFTER_FAILED_COMPACTION, Attempt.FAILED);
    }

    @Test
    void checkFailsOnlyIfWritesAreRefused() throws RocksDBException {
        db.script.addAll(List.of(Attempt.STOPPED, Attempt.FAILED));
        writer.checkWritable();
        assertThatThrownBy(writer::checkWritable).hasMessage("FAILED");
    }

    @Test
    void failedFsyncIsNotAFullDisk() {
        assertThat(Writer.isFull(noSpace("While appending to file: 7.sst"))).isTrue();
        assertThat(Writer.isFull(noSpace("While fsync: 7.sst"))).isFalse();
        assertThat(Writer.isFull(noSpace("While fdatasync: 7.sst"))).isFalse();
        assertThat(Writer.isFull(new RocksDBException("no status"))).isFalse();
    }

    private static RocksDBException noSpace(String message) {
        return error(Status.Code.IOError, Status.SubCode.NoSpace, message);
    }
}
