package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/**
 * A snapshot is written while later commands run. If it saw one of them, a restored replica would
 * apply that command twice.
 */
class SnapshotIsolationTest {
    sealed interface Value {}

    @SuppressWarnings("ArrayRecordComponent") // the one mutable scalar
    record Bytes(byte[] bytes) implements Value {}

    record InRecord(int before, Value value, String after) implements Value {}

    record InOptional(Optional<Value> value) implements Value {}

    record InList(List<Value> values) implements Value {}

    record InDeque(Deque<Value> values) implements Value {}

    record InSet(Set<Value> values) implements Value {}

    record InSortedSet(SortedSet<Ranked> values) implements Value {}

    record InMap(Map<String, Value> values) implements Value {}

    record InSortedMap(SortedMap<String, Value> values) implements Value {}

    record InKeys(Map<Value, String> keys) implements Value {}

    record ByRecord(Map<Id, Value> values) implements Value {}

    record Direct(Optional<Map<String, List<Set<List<Value>>>>> values) implements Value {}

    record Id(int id) {}

    record Ranked(int rank, Value value) implements Comparable<Ranked> {
        @Override
        public int compareTo(Ranked other) {
            return Integer.compare(rank, other.rank);
        }
    }

    private static final class Machine extends JsonStateMachine<Value, String, String, String> {
        Machine(Value initial) {
            super(JsonCodecs.of(String.class, String.class, String.class), Value.class, initial);
        }

        @Override
        protected String apply(String command, Command entry, EventSink events) {
            throw new UnsupportedOperationException();
        }

        @Override
        protected String read(String query) {
            throw new UnsupportedOperationException();
        }
    }

    /** One change for each mutable part of the value being built, innermost first. */
    private final List<Runnable> changes = new ArrayList<>();

    private final List<UnaryOperator<Value>> containers =
            List.of(
                    v -> new InRecord(1, v, "a"),
                    v -> new InOptional(Optional.of(v)),
                    v -> new InList(with(new ArrayList<>(), v)),
                    v -> new InList(List.of(v)),
                    v -> new InList(Collections.unmodifiableList(with(new ArrayList<>(), v))),
                    v -> new InDeque(with(new ArrayDeque<>(), v)),
                    v -> new InSet(with(new HashSet<>(), v)),
                    v -> new InSet(with(new LinkedHashSet<>(), v)),
                    v -> new InSet(Collections.singleton(v)),
                    v -> new InSortedSet(with(new TreeSet<>(), new Ranked(1, v))),
                    v -> new InMap(with(new HashMap<>(), "k", v)),
                    v -> new InMap(with(new LinkedHashMap<>(), "k", v)),
                    v -> new InMap(Map.of("k", v)),
                    v -> new InMap(Collections.unmodifiableMap(with(new HashMap<>(), "k", v))),
                    v -> new InSortedMap(with(new TreeMap<>(), "k", v)),
                    v -> new InKeys(with(new HashMap<>(), v, "a")),
                    v -> new ByRecord(with(new HashMap<>(), new Id(1), v)),
                    this::direct);

    private Value direct(Value value) {
        Set<List<Value>> set = with(new LinkedHashSet<>(), with(new ArrayList<>(), value));
        return new Direct(Optional.of(with(new HashMap<>(), "k", with(new ArrayList<>(), set))));
    }

    private <E, C extends Collection<E>> C with(C collection, E element) {
        collection.add(element);
        changes.add(collection::clear);
        return collection;
    }

    private <K, V, M extends Map<K, V>> M with(M map, K key, V value) {
        map.put(key, value);
        changes.add(map::clear);
        return map;
    }

    private Value bytes() {
        byte[] bytes = new byte[1];
        changes.add(() -> bytes[0]++);
        return new Bytes(bytes);
    }

    private static String text(SnapshotSource snapshot) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        snapshot.writeTo(new DataOutputStream(bytes));
        return bytes.toString(StandardCharsets.UTF_8);
    }

    /** Makes each pending change, and checks that only later snapshots show it. */
    private void assertIsolated(Machine machine) throws IOException {
        for (Runnable change : changes) {
            String before = text(machine.snapshot());
            SnapshotSource captured = machine.snapshot();
            change.run();
            assertThat(text(captured)).isEqualTo(before).isNotEqualTo(text(machine.snapshot()));
        }
        changes.clear();
    }

    @Test
    void snapshotSeesNoLaterChangeInAnyNesting() throws IOException {
        Machine machine = new Machine(new Bytes(new byte[0]));
        for (UnaryOperator<Value> outer : containers) {
            for (UnaryOperator<Value> inner : containers) {
                machine.setState(outer.apply(inner.apply(bytes())));
                assertIsolated(machine);
            }
        }
    }

    record Name(String name) implements Value {}

    /** Cannot hold arrays, so a snapshot writes it without stand-ins. */
    record Names(List<String> names) implements Value {}

    @Test
    void snapshotSeesNoLaterChangeOfAContainerOfImmutableValues() throws IOException {
        Machine machine = new Machine(new Name(""));
        for (UnaryOperator<Value> container : containers) {
            machine.setState(container.apply(new Name("a")));
            assertIsolated(machine);
        }
    }

    @Test
    void snapshotSeesNothingThatIsLaterAddedToAnEmptyContainer() throws IOException {
        List<String> names = new ArrayList<>();
        List<Value> list = new ArrayList<>();
        Deque<Value> deque = new ArrayDeque<>();
        Set<Value> set = new HashSet<>();
        Map<String, Value> map = new HashMap<>();
        Machine machine = new Machine(new Name(""));
        machine.setState(
                new InList(
                        List.of(
                                new InList(list),
                                new InDeque(deque),
                                new InSet(set),
                                new InMap(map),
                                new Names(names))));
        Value added = new Name("a");
        changes.add(() -> list.add(added));
        changes.add(() -> deque.add(added));
        changes.add(() -> set.add(added));
        changes.add(() -> map.put("k", added));
        changes.add(() -> names.add("a"));
        assertIsolated(machine);
    }

    /** A restore creates the same kinds of collection as the copy of the initial state. */
    @Test
    void snapshotSeesNoLaterChangeOfTheMachinesOwnCollections() throws IOException {
        Value set = new InSet(new HashSet<>(Set.of(new Name("a"))));
        Machine machine = new Machine(new InMap(Map.of("k", set)));
        Map<String, Value> map = ((InMap) machine.state()).values();
        changes.add(((InSet) map.get("k")).values()::clear);
        changes.add(map::clear);
        changes.add(() -> machine.setState(new Name("replaced")));
        assertIsolated(machine);
    }

    /** Several replicas in one process may be given the same initial state. */
    @Test
    void machineSharesNothingWithItsInitialState() throws IOException {
        for (UnaryOperator<Value> container : containers) {
            Machine machine = new Machine(container.apply(bytes()));
            String before = text(machine.snapshot());
            changes.forEach(Runnable::run);
            changes.clear();
            assertThat(text(machine.snapshot())).isEqualTo(before);
        }
    }
}
