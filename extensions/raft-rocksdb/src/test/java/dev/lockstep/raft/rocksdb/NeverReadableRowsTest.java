package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.rocksdb.TableRecord.Coverage;
import dev.lockstep.raft.runtime.request.UntrustedInput;
import dev.lockstep.raft.spi.DescribedFormat;
import dev.lockstep.raft.spi.FormatChange;
import dev.lockstep.raft.spi.RejectedValueException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A row that the previous release did not read either halts nothing, and hides no faulty deploy.
 */
class NeverReadableRowsTest {
    /** The ways in which a release leaves its store to the next. */
    enum End {
        CLOSE,
        CRASH,
        CHECKPOINT,
        LOCKSTEP_06,
        LOCKSTEP_05
    }

    /** Like a record's codec: the words are its format, and its constructor rejects some values. */
    private record Checked(Words format, String rejected)
            implements Codec<String>, DescribedFormat {
        @Override
        public Payload encode(String value) {
            return format.encode(value);
        }

        @Override
        public String decode(Payload payload) {
            if (payload.asString().matches(rejected)) {
                throw new IllegalArgumentException(new RejectedValueException("rejected", null));
            }
            return format.decode(payload);
        }

        @Override
        public String formatDescription() {
            return format.formatDescription();
        }

        @Override
        public List<FormatChange> formatChangesSince(String description) {
            return format.formatChangesSince(description);
        }
    }

    @TempDir Path root;
    private final Words words = new Words("good", "rare", "unused");
    private final Table<Long, String> first = table(new Checked(words, "bad"));
    private final Table<Long, String> narrowed =
            table(new Checked(new Words("good", "rare"), "bad"));
    private final Table<Long, String> stricter = table(new Checked(words, "bad|good"));
    private final Table<Long, String> undescribed = table(Codec.of(Payload::of, words::decode));

    private static Table<Long, String> table(Codec<String> values) {
        return Table.of("rows", Table.LONG, values);
    }

    private static Consumer<Transaction> fill(Table<Long, String> table, int rows, int bad) {
        return tx ->
                LongStream.range(0, rows)
                        .forEach(id -> tx.put(table, id, id == bad ? "bad" : "good"));
    }

    private ScriptedMachine open(Table<?, ?> table) throws IOException {
        var machine = ScriptedMachine.opened(root.resolve("store"));
        machine.tables = List.of(table);
        return machine;
    }

    private void run(Table<?, ?> table, Consumer<Transaction> command, End end) throws IOException {
        try (var machine = open(table)) {
            if (end != End.LOCKSTEP_05) {
                machine.checkData();
            }
            machine.run(command);
            machine.commit(List.of());
            if (end == End.CHECKPOINT) {
                machine.checkpoint(root.resolve("checkpoint"));
                machine.restoreCheckpoint(root.resolve("checkpoint"));
                machine.commit(List.of());
            } else if (end == End.CRASH) {
                machine.open(); // takes no sample
            }
        }
        if (end == End.LOCKSTEP_06) {
            Database database = openDatabase();
            Map<String, Optional<String>> records = new HashMap<>();
            database.tableRecords().keySet().forEach(name -> records.put(name, Optional.empty()));
            records.put("rows", Optional.of(TableRecord.of(Coverage.ALL, List.of(table)).encode()));
            database.writeTableRecords(records);
            database.close();
        }
    }

    private Database openDatabase() throws IOException {
        return new Database(root.resolve("store/db-0"), RocksSettings.defaults(), false);
    }

    private List<HostFinding> start(Table<?, ?> table) throws IOException {
        try (var machine = open(table)) {
            machine.checkData();
            machine.commit(List.of());
            return machine.storeFindings();
        }
    }

    private void assertHalts(Table<?, ?> table, String row) {
        assertThatIOException().isThrownBy(() -> start(table)).withMessageContaining(row);
    }

    @ParameterizedTest
    @EnumSource
    void onlyRowOfATableIsAFinding(End end) throws IOException {
        run(first, fill(first, 1, 0), end);

        for (var release : List.of(first, first, narrowed)) {
            assertThat(start(release))
                    .singleElement()
                    .matches(finding -> finding.isAlarm() && finding.message().contains("rows[0]"));
        }
    }

    @ParameterizedTest
    @EnumSource
    void rowOfAnUndescribedCodecIsAFindingWhenAllOthersHaveGone(End end) throws IOException {
        run(
                undescribed,
                fill(undescribed, 300, 299)
                        .andThen(
                                tx ->
                                        LongStream.range(0, 299)
                                                .forEach(id -> tx.delete(undescribed, id))),
                end);

        assertThat(start(undescribed)).singleElement().matches(finding -> !finding.isAlarm());
    }

    @Test
    void harmlessChangeOfFormatReportsARowThatNoSampleHad() throws IOException {
        run(first, fill(first, 3000, 1234), End.CLOSE);
        assertThat(start(first)).isEmpty();

        assertThat(start(narrowed)).singleElement().asString().contains("rows[1234]");
    }

    @Test
    void changeOfFormatStillHaltsForARowThatNoSampleHad() throws IOException {
        run(first, fill(first, 3000, 0).andThen(tx -> tx.put(first, 1234L, "rare")), End.CLOSE);
        start(first);

        assertHalts(table(new Checked(new Words("good"), "bad")), "rows[1234]");
    }

    @ParameterizedTest
    @CsvSource({"CLOSE, 2, 1", "CRASH, 2, 1", "CHECKPOINT, 2, 1", "CRASH, 3000, 27"})
    void stricterConstructorStillHalts(End end, int rows, int firstKnown) throws IOException {
        run(first, fill(first, rows, 0), end);

        assertHalts(stricter, "rows[" + firstKnown + "]");
        assertThat(start(first)).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"CLOSE", "CHECKPOINT"})
    void lastValueOfAnOftenWrittenRowIsKnownToBeReadable(End end) throws IOException {
        run(
                first,
                tx ->
                        LongStream.range(0, 300)
                                .forEach(i -> tx.put(first, 7L, i == 299 ? "good" : "rare")),
                end);

        assertHalts(stricter, "rows[7]");
    }

    @ParameterizedTest
    @CsvSource({"20, 1002", "2000, 10"})
    void stricterConstructorHaltsAfterACrashAlthoughTheKnownRowsWereOverwritten(
            int rows, int rounds) throws IOException {
        Table<Long, String> loose = table(Table.STRING);
        run(loose, fill(loose, rows, -1), End.LOCKSTEP_05);
        run(
                loose,
                tx ->
                        LongStream.range(0, (long) rows * rounds)
                                .forEach(i -> tx.put(loose, i % rows, "v" + i)),
                End.CRASH);

        assertHalts(undescribed, "unknown word");
        assertThat(start(loose)).isEmpty();
    }

    @Test
    void manyOldBadRowsDoNotHideTheLossOfTheFewGoodOnes() throws IOException {
        run(
                undescribed,
                tx ->
                        LongStream.range(0, 50)
                                .forEach(id -> tx.put(undescribed, id, id == 9 ? "good" : "bad")),
                End.CLOSE);

        assertHalts(table(Codec.of(Payload::of, new Words()::decode)), "rows[9]");
    }

    @Test
    void releaseThatReadsNoneOfManyLargeOldRowsHalts() throws IOException {
        Table<Long, String> loose = table(Table.STRING);
        run(
                loose,
                tx -> LongStream.range(0, 500).forEach(id -> tx.put(loose, id, "x".repeat(4000))),
                End.LOCKSTEP_06);

        assertHalts(undescribed, "rows[0]");
    }

    @Test
    void rowsOutsideTheSampleAreKnownAfterACrash() throws IOException {
        run(
                first,
                tx ->
                        LongStream.range(0, 3000)
                                .forEach(id -> tx.put(first, id, id == 1211 ? "good" : "rare")),
                End.CRASH);

        assertHalts(stricter, "rows[1211]");
    }

    @Test
    void undescribedCodecStillHaltsBesideABadRow() throws IOException {
        run(
                undescribed,
                fill(undescribed, 3, 0).andThen(tx -> tx.put(undescribed, 2L, "rare")),
                End.CLOSE);

        assertHalts(table(Codec.of(Payload::of, new Words("good")::decode)), "rows[2]");
    }

    @ParameterizedTest
    @EnumSource(names = {"LOCKSTEP_05", "LOCKSTEP_06"})
    void releaseThatReadsNothingOfALargeOldTableHalts(End end) throws IOException {
        run(undescribed, fill(undescribed, 300, -1), end);

        assertHalts(table(Codec.of(Payload::of, new Words()::decode)), "rows[0]");
    }

    @Test
    void findingLastsUntilTheRowIsReplaced() throws IOException {
        try (var machine = open(first)) {
            machine.checkData();
            machine.run(fill(first, 2, 1));
            machine.commit(List.of());
            assertThat(machine.storeFindings()).hasSize(1);

            machine.run(fill(first, 2, -1));
            machine.commit(List.of());
            assertThat(machine.storeFindings()).isEmpty();
        }
    }

    @Test
    void recordTellsLockstep06OfTheRowAndKeepsNoKey() throws IOException {
        run(first, fill(first, 100, 77), End.CLOSE);

        Database database = openDatabase();
        Map<String, String> records = database.tableRecords();
        database.close();
        assertThat(records).containsOnlyKeys("rows", "rows/coverage", "rows/sample");
        assertThat(TableRecord.decode(records.get("rows")).coverage()).isEqualTo(Coverage.SOME);
    }

    @Test
    void rowsAreDecodedWithoutTheLimitsForRequests() throws IOException {
        var table = table(Codec.of(Payload::of, bytes -> "limited: " + UntrustedInput.isCurrent()));
        run(
                table,
                tx ->
                        UntrustedInput.validate(
                                () -> {
                                    tx.put(table, 1L, "");
                                    assertThat(tx.get(table, 1L)).isEqualTo("limited: false");
                                    assertThat(UntrustedInput.isCurrent()).isTrue();
                                }),
                End.CLOSE);
    }

    @Test
    void fewWrittenRowsAreDecoded() throws IOException {
        run(first, fill(first, 10_000, -1), End.CRASH);

        assertThat(words.decoded).isBetween(300, 400);
    }
}
