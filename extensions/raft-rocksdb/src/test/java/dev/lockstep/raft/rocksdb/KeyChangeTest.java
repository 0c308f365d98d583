package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.lockstep.raft.spi.FormatChange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class KeyChangeTest {
    private enum Level {
        LOW,
        HIGH
    }

    private enum Appended {
        MINOR,
        HIGH,
        URGENT
    }

    private enum Inserted {
        LOW,
        MEDIUM,
        HIGH
    }

    private enum Shortened {
        LOW
    }

    private record Old(int from, int to, Level level) {}

    private record Id(long value) {}

    private record Compatible(long source, Id to, Appended level) {}

    private record Swapped(int to, int from, Level level) {}

    private record Added(int from, int to, Level level, int more) {}

    private record Removed(int from, int to) {}

    private record Retyped(int from, String to, Level level) {}

    private record Narrowed(int from, byte to, Level level) {}

    private record MovedConstant(int from, int to, Inserted level) {}

    private record LostConstant(int from, int to, Shortened level) {}

    private static final Table<Old, String> OLD = table(Old.class);

    @TempDir Path root;

    private static <K extends Record> Table<K, String> table(Class<K> keys) {
        return Table.of("rows", Table.keyOf(keys), Table.STRING);
    }

    private void run(Table<?, ?> table, Consumer<Transaction> command) throws IOException {
        try (var machine = new ScriptedMachine(root)) {
            machine.tables = List.of(table);
            machine.open();
            machine.checkData();
            machine.run(command);
            machine.commit(List.of());
            machine.sync();
        }
    }

    private static List<String> changes(Class<?> earlier, Class<?> later) {
        return new KeyCodec<>(later)
                .formatChangesSince(new KeyCodec<>(earlier).formatDescription()).stream()
                        .map(FormatChange::message)
                        .toList();
    }

    static Stream<Arguments> incompatible() {
        return Stream.of(
                Arguments.of(Swapped.class, "reordered from (int from, int to, enum level)"),
                Arguments.of(Added.class, "the components changed"),
                Arguments.of(Removed.class, "the components changed"),
                Arguments.of(Retyped.class, "'to' is stored as int, not String"),
                Arguments.of(Narrowed.class, "'to' is stored as int, not byte"),
                Arguments.of(MovedConstant.class, "moved from [LOW, HIGH]"),
                Arguments.of(LostConstant.class, "lost some of the constants"));
    }

    @ParameterizedTest
    @MethodSource("incompatible")
    void incompatibleChangeIsReportedAndHalts(Class<? extends Record> later, String message)
            throws IOException {
        assertThat(changes(Old.class, later)).singleElement().asString().contains(message);
        run(OLD, tx -> tx.put(OLD, new Old(1, 300, Level.HIGH), ""));
        assertThatIOException()
                .isThrownBy(() -> run(table(later), tx -> {}))
                .withMessageContaining("table 'rows'");
        run(OLD, tx -> assertThat(tx.delete(OLD, new Old(1, 300, Level.HIGH))).isTrue());
        run(table(later), tx -> assertThat(tx.scan(OLD)).as("an empty table may change").isEmpty());
    }

    @Test
    void renamingWideningAndAppendingKeepTheRows() throws IOException {
        assertThat(changes(Old.class, Compatible.class)).isEmpty();
        run(OLD, tx -> tx.put(OLD, new Old(-1, 300, Level.LOW), "kept"));
        var later = table(Compatible.class);
        var key = new Compatible(-1, new Id(300), Appended.MINOR);
        run(later, tx -> assertThat(tx.get(later, key)).isEqualTo("kept"));
    }

    @Test
    void nestedComponentsAreComparedWithinTheirRecord() {
        record Point(int x, int y) {}
        record Flipped(int y, int x) {}
        record Line(Point start, Point end) {}
        record Renamed(Point first, Point last) {}
        record Reversed(Point end, Point start) {}
        record RenamedAndFlipped(Point start, Flipped last) {}
        assertThat(changes(Line.class, Renamed.class)).isEmpty();
        assertThat(changes(Line.class, Reversed.class)).hasSize(1);
        assertThat(changes(Line.class, RenamedAndFlipped.class)).hasSize(1);
    }

    @Test
    void keysOfAnotherCodecHaltEvenWithoutARecordOfIt() throws IOException {
        assertThat(new KeyCodec<>(Old.class).formatChangesSince("{}")).hasSize(1);
        var json = Table.of("rows", Table.STRING, Table.STRING);
        run(ScriptedMachine.TEXT, tx -> tx.put(json, "{\"from\":1}", ""));
        assertThatIOException()
                .isThrownBy(() -> run(OLD, tx -> {}))
                .withMessageContaining("not a key of the type");
    }

    @Test
    void descriptionNeverChanges() {
        assertThat(new KeyCodec<>(Compatible.class).formatDescription())
                .isEqualTo(
                        "composite key 1\nsource long\nto.value long\nlevel enum MINOR HIGH URGENT\n");
    }
}
