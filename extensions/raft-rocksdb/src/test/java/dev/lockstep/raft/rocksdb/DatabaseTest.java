package dev.lockstep.raft.rocksdb;

import static dev.lockstep.raft.rocksdb.TableFiles.flipByte;
import static dev.lockstep.raft.rocksdb.TableFiles.tableFiles;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Note;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;

@Timeout(60)
class DatabaseTest {
    @TempDir Path root;
    private final RocksMemory memory = RocksMemory.ofBytes(8 << 20);
    private final List<Database> opened = new ArrayList<>();

    @BeforeAll
    static void loadLibrary() {
        RocksDB.loadLibrary();
    }

    @AfterEach
    void closingReleasesTheMemory() {
        opened.forEach(Database::close);
        assertThat(memory.usedBytes()).isZero();
    }

    private Database open(String name) throws IOException {
        Path path = root.resolve(name);
        Database database =
                new Database(
                        path, RocksSettings.defaults().withMemory(memory), !Files.exists(path));
        opened.add(database);
        return database;
    }

    private static byte[] key(int number) {
        return new byte[] {(byte) number};
    }

    private static void put(Database database, int key, int valueBytes) throws IOException {
        byte[] value = new byte[valueBytes];
        new SplittableRandom(key).nextBytes(value);
        database.write(
                Map.of(key(key), Optional.of(value)),
                DeletedBytes.NONE,
                List.of(),
                OptionalLong.of(key),
                null);
    }

    private static List<Integer> keys(RowSource rows) {
        return keys(rows, KeyRange.ALL, false, 100);
    }

    private static List<Integer> keys(
            RowSource rows, KeyRange range, boolean descending, int limit) {
        return rows.page(range, descending, limit).stream().map(row -> (int) row.key()[0]).toList();
    }

    @Test
    void metadataIsWrittenAndDeleted() throws IOException {
        Database database = open("a");
        assertThat(database.hash()).hasValue(0);
        Note kept = new Note(1, Payload.of("kept"));
        database.write(
                Map.of(),
                DeletedBytes.NONE,
                List.of(kept, new Note(2, Payload.of("deleted"))),
                OptionalLong.of(7),
                Map.of("a", Optional.of("kept"), "b", Optional.of("deleted")));
        database.write(
                Map.of(),
                DeletedBytes.NONE,
                List.of(new Note(2, null)),
                OptionalLong.of(8),
                Map.of("b", Optional.empty()));

        assertThat(database.notes()).containsExactly(kept);
        assertThat(database.tableRecords()).isEqualTo(Map.of("a", "kept"));
        assertThat(database.hash()).hasValue(8);
        assertThat(database.areTableRecordsCurrent()).isTrue();

        database.write(Map.of(), DeletedBytes.NONE, List.of(), OptionalLong.empty(), null);
        assertThat(database.hash()).isEmpty();
        assertThat(database.areTableRecordsCurrent()).isFalse();
    }

    @Test
    void discardKeepsOnlySyncedWrites() throws IOException {
        Database database = open("a");
        for (int key = 1; key <= 2; key++) {
            put(database, key, 1);
            database.sync();
        }
        put(database, 3, 1);
        database.discard();

        assertThat(keys(open("a").latest())).containsExactly(1, 2);
    }

    @Test
    void pageEndsAtItsRangeRowLimitOrSize() throws IOException {
        Database database = open("a");
        for (int key = 1; key <= 5; key++) {
            put(database, key, 100_000);
        }
        RowSource rows = database.latest();

        assertThat(keys(rows, new KeyRange(key(2), key(4)), false, 9)).containsExactly(2, 3);
        assertThat(keys(rows, KeyRange.ALL, true, 2)).containsExactly(5, 4);
        assertThat(keys(rows)).containsExactly(1, 2, 3);
    }

    @Test
    void pinnedVersionHidesLaterWritesAndIsReleasedOnce() throws IOException {
        Database database = open("a");
        put(database, 1, 1);
        Database.Version pinned = database.pin();
        Database.Version outlivesTheDatabase = database.pin();
        put(database, 2, 1);
        database.write(
                Map.of(key(1), Optional.empty()),
                DeletedBytes.NONE,
                List.of(),
                OptionalLong.of(0),
                null);

        assertThat(keys(pinned)).containsExactly(1);
        assertThat(pinned.get(key(1))).hasSize(1);
        assertThat(pinned.get(key(2))).isNull();
        assertThat(database.latest().get(key(1))).isNull();
        pinned.release();
        pinned.release();
        assertThat(database.measure(db -> db.getLongProperty("rocksdb.num-snapshots"))).hasValue(1);

        database.close();
        outlivesTheDatabase.release();
        assertThat(database.measure(db -> 1)).isEmpty();
        assertThat(database.activeBufferBytes()).isZero();
    }

    @Test
    void sizeCountsFilesAndWriteBuffers() throws IOException {
        Database database = open("a");
        put(database, 1, 200_000);
        database.sync();
        put(database, 2, 100_000);

        assertThat(database.sizeBytes()).isBetween(300_000L, 400_000L);
    }

    @Test
    void busyDatabaseFlushesTheLargerBufferOfAnIdleOne() throws IOException {
        Database idle = open("idle");
        Database busy = open("busy");
        put(idle, 1, 1_500_000);
        assertThat(idle.activeBufferBytes()).isGreaterThan(1_500_000);

        put(busy, 1, 1_000_000);

        assertThat(idle.activeBufferBytes()).isLessThan(100_000);
        assertThat(busy.activeBufferBytes()).isGreaterThan(1_000_000);
    }

    @Test
    void corruptFileFailsAReadInsteadOfEndingIt() throws IOException {
        Database written = open("a");
        put(written, 1, 1);
        written.close(); // empties the block cache
        for (Path file : tableFiles(written.path())) {
            flipByte(file);
        }
        Database database = open("a");
        assertThat(database.corruption()).isNull();

        assertThatThrownBy(database::notes).hasMessageContaining("checksum mismatch");
        assertThatThrownBy(() -> keys(database.latest())).hasMessageContaining("checksum mismatch");
        assertThat(database.corruption()).contains("checksum mismatch");
    }

    @Test
    void corruptFileFailsAReadOfTheTableRecords() throws IOException {
        Database database = open("a");
        database.write(
                Map.of(),
                DeletedBytes.NONE,
                List.of(),
                OptionalLong.of(0),
                Map.of("a", Optional.of("record")));
        database.close();
        flipByte(tableFiles(database.path()).get(0));

        assertThatThrownBy(open("a")::tableRecords).hasMessageContaining("checksum mismatch");
    }

    @Test
    void errorOfAFailedOpenGivesOnlyTheAdviceThatFits() throws IOException {
        Database database = open("a");
        assertThatThrownBy(() -> open("a"))
                .hasMessageContaining("its own directory")
                .hasMessageNotContaining("corrupt");

        database.close();
        Files.writeString(root.resolve("a/CURRENT"), "damaged");
        assertThatThrownBy(() -> open("a"))
                .hasMessageEndingWith(Corruption.UNOPENED_ADVICE)
                .hasMessageNotContaining("its own directory");

        Files.createFile(root.resolve("file"));
        assertThatThrownBy(() -> open("file"))
                .hasMessageNotContainingAny("corrupt", "its own directory");
    }
}
