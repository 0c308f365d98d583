package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.runtime.request.LenientCodec;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;

class TableCheckTest {
    private static final int ROWS = 3000;

    /** No sample of a filled table has this key. */
    private static final String HIDDEN = key(1234);

    @TempDir Path root;
    private final Table<String, String> free = new Words("free").table();
    private final Table<String, String> paid = new Words("paid").table();
    private final Words words = new Words("free", "paid");
    private final Table<String, String> both = words.table();

    private static String key(int i) {
        return "user" + (1_000_000 + i);
    }

    private static Consumer<Transaction> fill(Table<String, String> table, String value) {
        return tx -> {
            for (int i = 0; i < ROWS; i++) {
                tx.put(table, key(i), value);
            }
        };
    }

    private ScriptedMachine open(Table<?, ?>... tables) throws IOException {
        var machine = new ScriptedMachine(root.resolve("store"));
        machine.tables = List.of(tables);
        machine.open();
        return machine;
    }

    /** Runs a release that declares the tables, as a host does. */
    private void run(Consumer<Transaction> command, Table<?, ?>... tables) throws IOException {
        try (var machine = open(tables)) {
            machine.checkData();
            machine.run(command);
            machine.commit(List.of());
        }
    }

    /** Writes as Lockstep 0.5 does, without touching the records. */
    private void runUnchecked(Consumer<Transaction> command) throws IOException {
        try (var machine = open(both)) {
            machine.run(command);
            machine.commit(List.of());
        }
    }

    private void starts(Table<?, ?>... tables) throws IOException {
        run(tx -> {}, tables);
    }

    private void halts(String message, Table<?, ?>... tables) {
        assertThatThrownBy(() -> starts(tables))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(message);
    }

    @Test
    void oneUnreadableRowOfManyHaltsUntilTheOtherReleaseReturns() throws IOException {
        run(fill(free, "free"), free);
        run(tx -> tx.put(both, HIDDEN, "paid"), both);

        halts("plans[" + HIDDEN + "] cannot be decoded", free);
        halts("unknown word paid", free);
        run(tx -> tx.delete(both, HIDDEN), both);
        starts(free);
    }

    @Test
    void keyThatWasNeverDecodableHaltsNothing() throws IOException {
        Codec<String> keys = Codec.of(Payload::of, bytes -> bytes.asString().substring(2));
        Table<String, String> table = Table.of("plans", keys, Table.STRING);
        run(tx -> tx.put(table, "long", "x"), table);
        run(
                tx -> {
                    tx.put(table, "longer", "x");
                    tx.put(table, "a", "y");
                },
                table);

        run(tx -> assertThat(tx.get(table, "a")).isEqualTo("y"), table);
    }

    @Test
    void onlyAnIncompatibleChangeDecodesEveryRowAndOnlyOnce() throws IOException {
        run(fill(free, "free"), free);
        starts(both);
        assertThat(words.decoded).isBetween(1, ROWS / 5);

        Words rolledBack = new Words("free");
        starts(rolledBack.table());
        assertThat(rolledBack.decoded).isGreaterThan(ROWS);
        rolledBack.decoded = 0;
        starts(rolledBack.table());
        assertThat(rolledBack.decoded).isBetween(1, ROWS / 5);
    }

    @Test
    void sampleOfAnUndescribedCodecCoversBothEndsAndTheMiddle() throws IOException {
        var loose = Table.of("plans", Table.STRING, Table.STRING);
        var strict = Table.of("plans", Table.STRING, Codec.of(Payload::of, new Words("a")::decode));
        for (int[] rows : new int[][] {{0, 1}, {ROWS - 1, ROWS}, {1400, 1600}}) {
            run(
                    fill(loose, "a")
                            .andThen(
                                    tx -> {
                                        for (int i = rows[0]; i < rows[1]; i++) {
                                            tx.put(loose, key(i), "b");
                                        }
                                    }),
                    loose);
            halts("unknown word b", strict);
        }
    }

    @Test
    void keysAreDecoded() throws IOException {
        run(tx -> tx.put(free, "ada", "free"), free);
        halts("the key of the row plans[ada]", Table.of("plans", Table.LONG, new Words("free")));
    }

    @Test
    void anyTableOfTheNameMayDecodeARow() throws IOException {
        run(fill(paid, "paid").andThen(tx -> tx.put(free, HIDDEN, "free")), free, paid);
        starts(paid, free);
        halts(HIDDEN, paid);
    }

    @Test
    void storeWithoutRecordsHaltsOnlyIfNoRowDecodes() throws IOException {
        runUnchecked(fill(both, "free").andThen(tx -> tx.put(both, key(0), "paid")));
        halts("unknown word", new Words("gold").table());
        starts(free);
        starts(free);
    }

    @Test
    void oldRowThatALaterSampleFindsDoesNotHalt() throws IOException {
        runUnchecked(fill(both, "free").andThen(tx -> tx.put(both, HIDDEN, "legacy")));
        starts(free);
        halts("unknown word", paid);
        run(tx -> tx.scan(free, null, HIDDEN).forEach(row -> tx.delete(free, row.key())), free);
        starts(free);
    }

    @Test
    void sampledTableHaltsOnceATenthOfTheSampleFails() throws IOException {
        var loose = Table.of("plans", Table.STRING, Table.STRING);
        var strict = Table.of("plans", Table.STRING, Codec.of(Payload::of, new Words("a")::decode));
        runUnchecked(fill(loose, "a"));
        starts(loose);
        run(tx -> IntStream.range(0, 50).forEach(i -> tx.put(loose, key(i), "b")), loose);
        halts("unknown word b", strict);

        run(tx -> IntStream.range(20, 50).forEach(i -> tx.put(loose, key(i), "a")), loose);
        starts(strict);
    }

    @Test
    void tableWithUnreadableRowsHaltsOnlyIfAChangeLeavesNoneReadable() throws IOException {
        run(fill(free, "free").andThen(tx -> tx.put(paid, key(0), "paid")), free);
        halts("unknown word", new Words("gold").table());
        starts(paid);
    }

    @Test
    void everyRowOfAnUndeclaredTableIsTried() throws IOException {
        run(tx -> List.of("free", "paid").forEach(word -> tx.put(both, word, word)), free);
        starts(free);
    }

    @Test
    void sampleOfLargeRowsIsSmall() throws IOException {
        String large = "x".repeat(100_000);
        Words codec = new Words(large);
        var table = codec.table();
        run(tx -> IntStream.range(0, 100).forEach(i -> tx.put(table, key(i), large)), table);
        codec.decoded = 0;
        starts(table);
        assertThat(codec.decoded).isBetween(1, 10);
    }

    @Test
    void recordsAreIgnoredAfterAnOlderLockstepHasWritten() throws IOException {
        run(fill(free, "free"), free);
        runUnchecked(tx -> tx.put(both, key(0), "paid"));
        starts(free);
    }

    @Test
    void tableMustStayDeclaredUntilItIsEmpty() throws IOException {
        run(tx -> tx.put(free, key(0), "free"), free);
        halts("the table 'plans' has rows");
        halts("the table 'plans' has rows");

        starts(Table.of("plans", Table.BYTES, Table.BYTES));
        run(tx -> tx.delete(free, key(0)), free);
        starts();
    }

    @Test
    void lenientCodecSkipsNothingInRows() throws IOException {
        record Lenient(Codec<String> forRows)
                implements Codec<String>, LenientCodec<Codec<String>> {
            @Override
            public Payload encode(String value) {
                return Payload.of(value);
            }

            @Override
            public String decode(Payload bytes) {
                return "";
            }
        }
        run(tx -> tx.put(both, key(0), "paid"), both);

        halts("unknown word paid", Table.of("plans", Table.STRING, new Lenient(new Words("free"))));
    }

    @Test
    void rowsThatTheReleaseItselfCannotDecodeDoNotHaltIt() throws IOException {
        run(tx -> tx.put(Payload.of("plans/raw"), Payload.of("bytes")), free);
        starts(free);
        run(tx -> tx.delete(free, "raw"), free);
        starts(free);
        run(tx -> tx.put(paid, "undeclared", "paid"), free);
        starts(free);
    }

    @Test
    void codecsMayOnlyEncode() throws IOException {
        Codec<String> oneWay =
                Codec.of(
                        Payload::of,
                        bytes -> {
                            throw new UnsupportedOperationException();
                        });
        var hashed = Table.of("hashed", oneWay, Table.STRING);
        var audit = Table.of("audit", Table.STRING, oneWay);
        Consumer<Transaction> write = fill(hashed, "a").andThen(fill(audit, "a"));
        run(write, hashed, audit);
        starts(hashed, audit);
        runUnchecked(tx -> tx.put(hashed, "more", "a"));
        starts(hashed, audit);
    }

    @Test
    void importedRowsMayAwaitTheirConversion() throws Exception {
        RocksDB.loadLibrary();
        try (RocksDB plain = RocksDB.open(root.resolve("plain").toString())) {
            plain.put(Payload.of("plans/ada").toByteArray(), new byte[] {1});
            RocksStateMachine.importDatabase(plain, root.resolve("store"));
        }
        starts(free);
        run(tx -> tx.put(free, "ada", "free"), free);
        starts(free);
        halts("plans[ada]", paid);
    }

    @Test
    void recordsTravelInCheckpointsAndAreNeitherNotesNorRows() throws IOException {
        long hash;
        try (var source = new ScriptedMachine(root.resolve("source"))) {
            source.tables = List.of(both, Table.of("ab", Table.STRING, Table.STRING));
            source.open();
            source.clear();
            source.run(fill(both, "free").andThen(tx -> tx.put(both, HIDDEN, "paid")));
            hash = source.stateHash().orElseThrow();
            source.commit(List.of());
            source.checkpoint(root.resolve("checkpoint"));
            assertThat(source.open()).isEmpty();
            assertThat(source.stateHash()).hasValue(hash);
        }
        try (var old = open(free)) {
            old.restoreCheckpoint(root.resolve("checkpoint"));
            assertThatThrownBy(old::checkData).hasMessageContaining(HIDDEN);
            old.open();
            assertThat(old.hasExistingData()).isFalse();
        }
    }

    @Test
    void interruptEndsTheCheck() throws IOException {
        run(fill(free, "free"), free);
        try (var machine = open(free)) {
            Thread.currentThread().interrupt();
            assertThatThrownBy(machine::checkData).isInstanceOf(InterruptedIOException.class);
        } finally {
            Thread.interrupted();
        }
    }
}
