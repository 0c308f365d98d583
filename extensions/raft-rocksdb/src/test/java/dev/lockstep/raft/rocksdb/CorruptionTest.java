package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

class CorruptionTest {
    @TempDir Path database;

    @BeforeAll
    static void loadLibrary() {
        RocksDB.loadLibrary();
    }

    private static RocksDBException error(Status.Code code, String message) {
        return new RocksDBException(message, new Status(code, Status.SubCode.None, message));
    }

    @ParameterizedTest
    @CsvSource({
        "Corruption, block checksum mismatch in 7.sst, true",
        "IOError, While pread offset 0 len 9: 7.sst: Input/output error, true",
        "IOError, While open a file for random read: 7.sst: Too many open files, false",
        "IOError, While appending to file: 7.sst: No space left on device, false"
    })
    void onlyUnreadableDataCounts(Status.Code code, String message, boolean counts) {
        Corruption corruption = new Corruption(database);
        corruption.onError(error(code, message));

        assertThat(corruption.description()).isEqualTo(counts ? message : null);
    }

    @Test
    void firstCorruptionIsKeptUntilItsFileIsGone() throws IOException {
        Path table = Files.write(database.resolve("7.sst"), new byte[100]);
        Corruption corruption = new Corruption(database);
        corruption.onError(error(Status.Code.Corruption, "mismatch in 7.sst"));
        corruption.onError(error(Status.Code.Corruption, "mismatch in 8.sst"));
        assertThat(corruption.description()).isEqualTo("mismatch in 7.sst");

        assertThat(afterRestart()).contains("7.sst");
        assertThat(afterRestart()).as("second restart").contains("7.sst");

        Files.delete(table);
        assertThat(afterRestart()).isNull();
        assertThat(database).isEmptyDirectory();
    }

    @Test
    void recordStaysIfItsFileCannotBeVerified() throws IOException {
        Files.createSymbolicLink(database.resolve("7.sst"), database.resolve("7.sst"));
        new Corruption(database).onError(error(Status.Code.Corruption, "mismatch in 7.sst"));

        afterRestart();

        assertThat(database.resolve("CORRUPT")).exists();
    }

    private String afterRestart() {
        Corruption corruption = new Corruption(database);
        corruption.recheck();
        return corruption.description();
    }
}
