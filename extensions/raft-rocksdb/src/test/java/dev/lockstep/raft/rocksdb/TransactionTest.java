package dev.lockstep.raft.rocksdb;

import static dev.lockstep.raft.rocksdb.ScriptedMachine.TEXT;
import static dev.lockstep.raft.rocksdb.ScriptedMachine.opened;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.Note;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TransactionTest {
    private static final Table<Long, Long> NUMBERS = Table.of("n", Table.LONG, Table.LONG);

    @TempDir Path root;

    @Test
    void readsAndHashMatchASortedMap() throws IOException {
        Random random = new Random(1);
        TreeMap<Long, Long> model = new TreeMap<>();
        try (var machine = opened(root.resolve("a"));
                var direct = opened(root.resolve("b"))) {
            machine.store("neighbor", 0);
            for (int step = 0; step < 3000; step++) {
                machine.run(
                        tx -> {
                            long key = random.nextLong(-15, 15);
                            assertThat(tx.get(NUMBERS, key)).isEqualTo(model.get(key));
                            if (random.nextBoolean()) {
                                model.put(key, random.nextLong());
                                tx.put(NUMBERS, key, model.get(key));
                            } else {
                                assertThat(tx.delete(NUMBERS, key))
                                        .isEqualTo(model.remove(key) != null);
                            }
                            long from = random.nextLong(-15, 15);
                            long to = random.nextLong(-15, 15);
                            var range = model.subMap(from, true, Math.max(from, to), false);
                            assertThat(tx.scan(NUMBERS, from, to).toList()).isEqualTo(rows(range));
                            assertThat(tx.scanDescending(NUMBERS, from, to).toList())
                                    .isEqualTo(rows(range.descendingMap()));
                            assertThat(tx.scan(NUMBERS).toList()).isEqualTo(rows(model));
                        });
                if (random.nextInt(4) == 0) {
                    machine.commit(List.of());
                }
                if (step % 1000 == 500) {
                    machine.sync();
                }
            }
            direct.run(tx -> model.forEach((key, value) -> tx.put(NUMBERS, key, value)));
            assertThat(direct.stateHash()).isNotEqualTo(machine.stateHash());
            direct.store("neighbor", 7);
            direct.open();
            assertThat(direct.stateHash()).isEqualTo(machine.stateHash());
        }
    }

    private static List<Row<Long, Long>> rows(Map<Long, Long> map) {
        return map.entrySet().stream().map(row -> new Row<>(row.getKey(), row.getValue())).toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void writesDuringAScanDoNotDependOnBatchBoundaries(boolean commit) throws IOException {
        try (var machine = opened(root)) {
            machine.run(tx -> LongStream.of(0, 2, 4, 6).forEach(key -> tx.put(NUMBERS, key, key)));
            if (commit) {
                machine.commit(List.of());
            }
            List<Long> seen = new ArrayList<>();
            machine.run(
                    tx ->
                            tx.scan(NUMBERS)
                                    .forEach(
                                            row -> {
                                                seen.add(row.key());
                                                if (row.key() == 2) {
                                                    tx.delete(NUMBERS, 4L);
                                                    tx.put(NUMBERS, 1L, 1L);
                                                    tx.put(NUMBERS, 3L, 3L);
                                                }
                                            }));
            assertThat(seen).containsExactly(0L, 2L, 3L, 6L);
        }
    }

    @Test
    void everyRawKeyBelongsToTheApplication() throws IOException {
        List<Payload> keys =
                List.of(Payload.EMPTY, Payload.of(0), Payload.of("hash"), Payload.of(-1));
        try (var machine = opened(root)) {
            machine.run(tx -> keys.forEach(key -> tx.put(key, key)));
            machine.commit(List.of(new Note(0, Payload.of("note"))));
            machine.run(
                    tx -> {
                        assertThat(tx.scan(Table.RAW).map(Row::value))
                                .containsExactlyElementsOf(keys);
                        assertThat(tx.scanDescending(Table.RAW, null, null)).hasSize(4);
                        assertThat(tx.scanPrefix(Table.RAW, Payload.of(-1).from(7))).hasSize(1);
                        assertThat(tx.get(Payload.EMPTY)).isEqualTo(Payload.EMPTY);
                    });
        }
    }

    @Test
    void absentRowsDifferFromPresentOnes() throws IOException {
        try (var machine = opened(root)) {
            machine.run(
                    tx -> {
                        tx.put(NUMBERS, 1L, 5L);
                        assertThat(tx.getOrDefault(NUMBERS, 1L, 9L)).isEqualTo(5);
                        assertThat(tx.getOrDefault(NUMBERS, 2L, 9L)).isEqualTo(9);
                        tx.put(Payload.EMPTY, Payload.EMPTY);
                        assertThat(tx.delete(Payload.EMPTY)).isTrue();
                        assertThat(tx.delete(Payload.EMPTY)).isFalse();
                    });
        }
    }

    @Test
    void transactionHasItsEntryAndAnEventSink() throws IOException {
        try (var machine = opened(root)) {
            machine.run(
                    tx -> {
                        assertThat(tx.entry().position().index()).isOne();
                        assertThat(tx.events()).isNotNull();
                    });
        }
    }

    @Test
    void transactionAndStreamsEndWithTheCall() throws IOException {
        try (var machine = opened(root)) {
            List<Runnable> late = new ArrayList<>();
            machine.run(
                    tx -> {
                        // Its hash is cached, so the next write reads nothing.
                        tx.put(TEXT, "k", "v");
                        late.add(() -> tx.put(TEXT, "k", "w"));
                        late.add(() -> tx.get(TEXT, "k"));
                        late.add(() -> tx.delete(TEXT, "k"));
                        late.add(() -> tx.scan(TEXT));
                        var rows = tx.scan(TEXT);
                        late.add(() -> rows.forEach(row -> {}));
                    });
            late.forEach(
                    use -> assertThatThrownBy(use::run).hasMessageContaining("only in the call"));
        }
    }

    @Test
    void caughtReadErrorStillFailsTheCommand() throws IOException {
        try (var machine = opened(root)) {
            machine.store("row", 0);
            machine.sync();
            for (Path file : Directories.list(root.resolve("db-0"))) {
                if (file.toString().endsWith(".sst")) {
                    Files.write(file, new byte[8], StandardOpenOption.WRITE);
                }
            }
            assertThatThrownBy(
                            () ->
                                    machine.run(
                                            tx ->
                                                    assertThatThrownBy(() -> tx.get(TEXT, "row"))
                                                            .isNotNull()))
                    .isInstanceOf(UncheckedIOException.class);
        }
    }

    @Test
    void rowHashNeverChanges() {
        assertThat(RowHash.of(new byte[] {1}, new byte[] {2})).isEqualTo(4131918726706626338L);
    }

    @Test
    void prefixEndsAtItsLastByteThatCanBeRaised() {
        assertThat(KeyRange.startingWith(new byte[] {1, -1}).to()).containsExactly(2);
        assertThat(KeyRange.startingWith(new byte[] {-1, -1}).to()).isNull();
    }
}
