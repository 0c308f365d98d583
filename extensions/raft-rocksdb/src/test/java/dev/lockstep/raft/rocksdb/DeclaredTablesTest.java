package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.spi.ComparableState.Difference;
import dev.lockstep.raft.spi.FormatChange;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;

class DeclaredTablesTest {
    static final Table<Long, Long> CONSTANT = Table.of("constant", Table.LONG, Table.LONG);

    final Table<String, String> outer = table("outer");
    @TempDir Path root;

    interface Schema {
        Table<String, String> INHERITED = table("inherited");
    }

    private static Table<String, String> table(String name) {
        return Table.of(name, Table.STRING, Table.STRING);
    }

    @Test
    void findsTheTablesInScope() {
        var captured = table("captured");
        class Machine implements Schema {
            final Table<String, String> own = table("own");
            final Table<Payload, Payload> raw = Table.RAW;

            @Override
            public String toString() {
                return captured.name() + outer.name() + own.name() + raw.name();
            }
        }
        assertThat(TableFields.of(new Machine() {}))
                .extracting(Table::name)
                .containsExactlyInAnyOrder("constant", "outer", "inherited", "captured", "own");
    }

    @Test
    void keyBelongsToTheTableWhosePrefixItHas() {
        var tables = new DeclaredTables(getClass(), List.of(outer, CONSTANT));
        assertThat(tables.nameOf(outer.encodeKey(""))).isEqualTo("outer");
        assertThat(tables.nameOf(CONSTANT.encodeKey(1L))).isEqualTo("constant");
        assertThat(tables.nameOf(table("other").encodeKey("key"))).isNull();
    }

    private static final class Nested {}

    @Test
    void staticClassSeesTheConstantsAroundIt() {
        assertThat(TableFields.of(new Nested())).containsExactly(CONSTANT);
    }

    @Test
    void warnsOnceOfAnUndeclaredTableAndOfJsonKeys() {
        class Owner {}
        var json = Table.of("json", Codec.of(Payload::of, Payload::asString), Table.STRING);
        var tables = new DeclaredTables(Owner.class, List.of(outer, json));
        Runnable use =
                () -> {
                    for (int i = 0; i < 2; i++) {
                        List.of(Table.RAW, outer, table("outer"), CONSTANT).forEach(tables::onUse);
                        tables.onScan(outer, outer.encodeKey("{\"a\":1}"));
                        tables.onScan(json, json.encodeKey("{\"a\":1}"));
                    }
                };
        assertThat(warningsOf(use))
                .satisfiesExactly(
                        first -> assertThat(first).contains("'constant' without declaring it"),
                        second -> assertThat(second).contains("'json', whose keys are JSON"));
    }

    @Test
    void readsAndScansCauseTheWarnings() throws IOException {
        var json = Table.of("json", Codec.of(Payload::of, Payload::asString), Table.STRING);
        String key = "{\"a\":1}";
        RocksDB.loadLibrary();
        Store store = new Store(root, RocksSettings.defaults());
        store.open();
        try {
            Batch batch = store.batch();
            assertThat(warningsOf(() -> newView(batch).get(json, key)))
                    .singleElement()
                    .asString()
                    .contains("without declaring it");
            assertThat(warningsOf(() -> newView(batch).scan(json)))
                    .singleElement()
                    .asString()
                    .contains("without declaring it");
            batch.put(json, json.encodeKey(key), 0, json.encodeValue("row"));
            assertThat(warningsOf(() -> newView(batch).scan(json).forEach(row -> {})))
                    .as("known from a row")
                    .anyMatch(warning -> warning.contains("keys are JSON"));
        } finally {
            store.close();
        }
    }

    /** Each view has an owner class of its own, because a class is warned only once. */
    private static ReadView newView(Batch batch) {
        Object owner =
                Proxy.newProxyInstance(
                        new ClassLoader() {}, new Class<?>[0], (self, method, arguments) -> null);
        return new ReadView(
                new DeclaredTables(owner.getClass(), List.of()), batch, batch.changes());
    }

    private static List<String> warningsOf(Runnable action) {
        LoggedLines logged = new LoggedLines(RocksStateMachine.class, Level.WARN);
        try (logged) {
            action.run();
        }
        return logged.messages();
    }

    private ScriptedMachine declaring(String directory, Table<?, ?>... tables) {
        var machine = new ScriptedMachine(root.resolve(directory));
        machine.tables = List.of(tables);
        return machine;
    }

    private List<String> changes(String description, Table<?, ?>... tables) {
        return declaring("unused", tables).formatChangesSince(description).stream()
                .map(FormatChange::message)
                .toList();
    }

    @Test
    void describesTheCodecsOfTables() {
        var old = new Words("free", "paid").table();
        var narrower = new Words("free").table();
        String description = declaring("unused", old).formatDescription();

        assertThat(changes(description, new Words("free", "paid", "gold").table(), outer))
                .isEmpty();
        assertThat(changes(description, narrower, old)).isEmpty();
        assertThat(changes(description, narrower))
                .containsExactly("the values of table 'plans': paid was removed");
        var keyed = Table.of("plans", new Words("ada"), Table.STRING);
        assertThat(
                        changes(
                                declaring("unused", keyed).formatDescription(),
                                Table.of("plans", new Words("bob"), Table.STRING)))
                .containsExactly("the keys of table 'plans': ada was removed");
        assertThat(changes(description, outer))
                .singleElement()
                .asString()
                .contains("'plans' is no longer declared");
    }

    @Test
    void namesTheFirstRowThatDiffers() throws IOException {
        try (var one = declaring("one", CONSTANT);
                var other = declaring("other", CONSTANT)) {
            one.open();
            other.open();
            one.run(tx -> tx.put(CONSTANT, 7L, 10L));
            one.commit(List.of());
            assertThat(one.firstStateDifference(other))
                    .isEqualTo(new Difference("constant[7]", "10", "no row"));
            assertThat(other.firstStateDifference(one))
                    .isEqualTo(new Difference("constant[7]", "no row", "10"));

            other.run(tx -> tx.put(CONSTANT, 7L, 11L));
            assertThat(one.firstStateDifference(other))
                    .isEqualTo(new Difference("constant[7]", "10", "11"));
            other.run(tx -> tx.put(CONSTANT, 7L, 10L));
            assertThat(one.firstStateDifference(other)).isNull();
            other.run(tx -> tx.put(Payload.of("a\n"), Payload.of("é")));
            assertThat(one.firstStateDifference(other))
                    .isEqualTo(new Difference("RAW[a\\x0a]", "no row", "\\xc3\\xa9 (2 bytes)"));
        }
    }
}
