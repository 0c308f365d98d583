package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SelectionTest {
    private record Key(String tenant, long time, String name) {}

    private static final List<String> TEXTS = List.of("", "a", "a\0", "a\1", "ab", "b", "\uffff");
    private static final List<Long> TIMES =
            List.of(Long.MIN_VALUE, -256L, -1L, 0L, 255L, 256L, Long.MAX_VALUE);
    private static final Table<Key, String> ROWS =
            Table.of("rows", Table.keyOf(Key.class), Table.STRING);
    private static final Comparator<Key> ORDER =
            Comparator.comparing(Key::tenant).thenComparingLong(Key::time).thenComparing(Key::name);

    @TempDir Path root;
    private final NavigableSet<Key> model = new TreeSet<>(ORDER);

    private static Key key(Random random) {
        return new Key(
                TEXTS.get(random.nextInt(7)),
                TIMES.get(random.nextInt(7)),
                TEXTS.get(random.nextInt(7)));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void scansAndPagesEqualAModel(long seed) throws IOException {
        Random random = new Random(seed);
        try (var machine = new ScriptedMachine(root)) {
            machine.tables = List.of(ROWS, ScriptedMachine.TEXT);
            machine.open();
            machine.store("in the next table", 1);
            for (int round = 0; round < 150; round++) {
                machine.run(
                        tx -> {
                            for (int i = 0; i < 10; i++) {
                                write(tx, key(random), random.nextInt(3) > 0);
                            }
                            compare(tx, random);
                        });
                if (random.nextInt(4) == 0) {
                    machine.commit(List.of());
                    machine.run(tx -> compare(tx, random));
                }
            }
        }
    }

    private void write(Transaction tx, Key key, boolean present) {
        if (present) {
            tx.put(ROWS, key, "");
            model.add(key);
        } else {
            assertThat(tx.delete(ROWS, key)).isEqualTo(model.remove(key));
        }
    }

    private static Object[] components(Key key) {
        return new Object[] {key.tenant(), key.time(), key.name()};
    }

    private static int compareAt(int position, Key one, Key other) {
        return switch (position) {
            case 0 -> one.tenant().compareTo(other.tenant());
            case 1 -> Long.compare(one.time(), other.time());
            default -> one.name().compareTo(other.name());
        };
    }

    private void compare(ReadView view, Random random) {
        Key sample = key(random);
        int leading = random.nextInt(4);
        var selection = ROWS.where(Stream.of(components(sample)).limit(leading).toArray());
        Predicate<Key> selected = key -> true;
        for (int i = 0; i < leading; i++) {
            int position = i;
            selected = selected.and(key -> compareAt(position, key, sample) == 0);
        }
        if (leading < 3 && random.nextBoolean()) {
            Key lowest = key(random);
            selection = selection.from(components(lowest)[leading]);
            selected = selected.and(key -> compareAt(leading, key, lowest) >= 0);
        }
        if (leading < 3 && random.nextBoolean()) {
            Key end = key(random);
            selection = selection.to(components(end)[leading]);
            selected = selected.and(key -> compareAt(leading, key, end) < 0);
        }
        for (boolean descending : List.of(false, true)) {
            NavigableSet<Key> ordered = descending ? model.descendingSet() : model;
            assertThat(pages(view, selection, descending, random.nextInt(1, 9)))
                    .isEqualTo(ordered.stream().filter(selected).toList());
            Key cursor = key(random);
            assertThat(scan(view, selection.after(cursor), descending).toList())
                    .isEqualTo(ordered.tailSet(cursor, false).stream().filter(selected).toList());
        }
        assertThat(view.scanPrefix(ROWS, sample).map(Row::key).toList())
                .isEqualTo(model.stream().filter(sample::equals).toList());
    }

    private static List<Key> pages(
            ReadView view, Selection<Key, String> selection, boolean descending, int size) {
        List<Key> all = new ArrayList<>();
        List<Key> page;
        do {
            Key last = all.isEmpty() ? null : all.get(all.size() - 1);
            page = scan(view, selection.after(last), descending).limit(size).toList();
            assertThat(page).noneMatch(all::contains);
        } while (all.addAll(page));
        return all;
    }

    private static Stream<Key> scan(
            ReadView view, Selection<Key, String> selection, boolean descending) {
        return (descending ? view.scanDescending(selection) : view.scan(selection)).map(Row::key);
    }

    @Test
    void anyTableCanBePagedAndAnyIntegerSelects() throws IOException {
        try (var machine = ScriptedMachine.opened(root)) {
            machine.run(
                    tx -> {
                        TEXTS.forEach(text -> tx.put(ScriptedMachine.TEXT, text, text));
                        assertThat(tx.scan(ScriptedMachine.TEXT.where().after("ab")).map(Row::key))
                                .containsExactly("b", "\uffff");
                        assertThat(tx.scan(Table.RAW.where())).hasSameSizeAs(TEXTS);
                        tx.put(ROWS, new Key("a", 5, ""), "");
                        assertThat(tx.scan(ROWS.where("a", 5))).hasSize(1);
                    });
        }
    }

    @Test
    void wrongArgumentsAreRefused() {
        assertRefused(() -> ROWS.where(1), "Key.tenant has the type java.lang.String, not");
        assertRefused(() -> ROWS.where("a").from(1.5), "Key.time has the type java.lang.Long");
        assertRefused(() -> ROWS.where("a", null), "Key.time is null");
        assertRefused(() -> ROWS.where((Object[]) null), "null");
        assertRefused(
                () -> ROWS.where("a", 1, "b", "c"),
                "[Key.tenant, Key.time, Key.name], but the selection uses 4");
        assertRefused(() -> ROWS.where("a", 1, "b").to("c"), "but the selection uses 4");
        assertRefused(() -> ScriptedMachine.TEXT.where("a"), "Table.keyOf");
    }

    private static void assertRefused(ThrowingCallable call, String message) {
        assertThatIllegalArgumentException().isThrownBy(call).withMessageContaining(message);
    }
}
