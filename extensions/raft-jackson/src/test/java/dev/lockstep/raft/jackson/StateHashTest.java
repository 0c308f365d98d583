package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StateHashTest {
    sealed interface Value {}

    enum Color implements Value {
        RED,
        GREEN {}
    }

    record Text(String text) implements Value {}

    record Word(String text) implements Value {}

    record Pair(long first, long second) implements Value {}

    record Real(double value) implements Value {}

    record Price(BigDecimal value) implements Value {}

    record Event(UUID id, Instant at) implements Value {}

    @SuppressWarnings("ArrayRecordComponent") // the one mutable scalar
    record Bytes(byte[] bytes) implements Value {}

    record Maybe(Optional<Value> value) implements Value {}

    record Items(List<Value> items) implements Value {}

    record Waiting(Deque<String> names) implements Value {}

    record Names(Set<String> names) implements Value {}

    @SuppressWarnings("NonApiType") // the declared class is what keeps the order
    record Linked(LinkedHashSet<String> names) implements Value {}

    record Table(Map<String, Value> table) implements Value {}

    private static StateHolder<Value> holding(Value state) {
        return new StateHolder<>(Value.class, state);
    }

    private static List<Value> differentStates() {
        Value a = new Text("Aa");
        Value b = new Text("BB"); // has the same hashCode
        return List.of(
                a,
                b,
                new Word("Aa"),
                new Text(""),
                new Text("\0"),
                new Text("\ud800"),
                new Text(null),
                Color.RED,
                Color.GREEN,
                new Pair(0, 0),
                new Pair(1, 2),
                new Pair(2, 1),
                new Real(0.0),
                new Real(-0.0),
                new Real(Double.longBitsToDouble(0x7ff8000000000001L)),
                new Price(new BigDecimal("1.0")),
                new Price(new BigDecimal("10")),
                new Price(new BigDecimal("1.00")),
                new Price(new BigDecimal("1E+1")),
                new Event(new UUID(0, 1), Instant.EPOCH),
                new Event(new UUID(1, 0), Instant.EPOCH),
                new Event(new UUID(1, 0), Instant.EPOCH.plusNanos(1)),
                new Bytes(new byte[0]),
                new Bytes(new byte[1]),
                new Bytes(new byte[] {1, 0, 0, 0, 0, 0, 0, 0, 0}),
                new Bytes(new byte[] {0, 0, 0, 0, 0, 0, 0, 0, 1}),
                new Maybe(Optional.empty()),
                new Maybe(Optional.of(a)),
                new Items(List.of()),
                new Items(Collections.singletonList(null)),
                new Items(List.of(a, b)),
                new Items(List.of(b, a)),
                new Items(List.of(new Items(List.of(a)), b)),
                new Items(List.of(new Items(List.of(a, b)))),
                new Waiting(new ArrayDeque<>(List.of("a", "b"))),
                new Waiting(new ArrayDeque<>(List.of("b", "a"))),
                new Names(Set.of()),
                new Names(Set.of("a", "d")),
                new Names(Set.of("b", "c")),
                new Linked(new LinkedHashSet<>(List.of("a", "b"))),
                new Linked(new LinkedHashSet<>(List.of("b", "a"))),
                new Table(Map.of("x", a, "y", b)),
                new Table(Map.of("x", b, "y", a)));
    }

    @Test
    void differentStatesHaveDifferentHashes() {
        assertThat(differentStates().stream().map(state -> holding(state).hash()))
                .doesNotHaveDuplicates();
        assertThat(differentStates().stream().map(state -> holding(state).parts()))
                .doesNotHaveDuplicates();
    }

    @Test
    void restoredStateHasTheHashOfTheRunningOne() throws IOException {
        for (Value state : differentStates()) {
            StateHolder<Value> machine = holding(state);
            long running = machine.hash();
            Map<Long, Long> parts = machine.parts();
            assertThat(machine.restart().hash()).as("%s", state).isEqualTo(running);
            assertThat(machine.parts()).as("%s", state).isEqualTo(parts);
        }
    }

    /** Replicas with one scheme must agree in every process and release. */
    @Test
    void hashChangesOnlyWithTheScheme() {
        StateHolder<Value> machine = holding(new Items(differentStates()));
        assertThat(machine.stateHasher().scheme() + " " + machine.hash())
                .isEqualTo("4354496107105090484 -8550838825488496438");
    }

    /** Releases compare the parts whose keys they share, so a new hash needs a new key. */
    @Test
    void partsChangeOnlyWithTheirKeys() {
        Map<Long, Long> parts = holding(new Items(differentStates())).parts();
        long keys = parts.keySet().stream().mapToLong(key -> key).sum();
        long hashes = parts.entrySet().stream().mapToLong(e -> e.getKey() * e.getValue()).sum();
        assertThat(parts.size() + " " + keys + " " + hashes)
                .isEqualTo("528 1317389280569974039 -1360660868903768567");
    }

    @Test
    void hashIgnoresTheClassAndOrderOfPlainSetsAndMaps() {
        List<String> names = List.of("q", "b", "a");
        assertThat(
                        Stream.of(
                                        Set.copyOf(names),
                                        new HashSet<>(names),
                                        new TreeSet<>(names),
                                        new LinkedHashSet<>(names))
                                .map(set -> holding(new Names(set)).hash())
                                .distinct())
                .hasSize(1);
        Map<String, Value> linked = new LinkedHashMap<>();
        names.forEach(name -> linked.put(name, new Text(name)));
        assertThat(
                        Stream.of(
                                        linked,
                                        Map.copyOf(linked),
                                        new HashMap<>(linked),
                                        new TreeMap<>(linked))
                                .map(map -> holding(new Table(map)).hash())
                                .distinct())
                .hasSize(1);
    }

    @Test
    void hashSeesNoLaterChange() {
        byte[] bytes = new byte[1];
        List<Value> items = new ArrayList<>(List.of(new Bytes(bytes)));
        StateHolder<Value> machine = holding(new Items(items));
        long before = machine.hash();
        LongSupplier captured = machine.stateHasher().capture();
        bytes[0]++;
        items.add(Color.RED);
        assertThat(captured.getAsLong()).isEqualTo(before).isNotEqualTo(machine.hash());
    }

    @Test
    void sharingDoesNotChangeTheHash() throws IOException {
        Value shared = new Items(new ArrayList<>(differentStates()));
        StateHolder<Value> machine = holding(new Items(List.of(shared, Color.RED, shared)));
        long running = machine.hash();
        Map<Long, Long> parts = machine.parts();
        assertThat(machine.restart().hash()).isEqualTo(running);
        assertThat(machine.parts()).isEqualTo(parts);
    }

    /** Without its sharing, this state has 40^8 values. */
    @Test
    void sharedValueIsCapturedAndHashedOnce() {
        StateHolder<Value> machine = holding(Color.RED);
        List<Object> hashes = new ArrayList<>();
        for (Value value : Color.values()) {
            for (int depth = 0; depth < 8; depth++) {
                value = new Items(List.copyOf(Collections.nCopies(40, value)));
            }
            machine.setState(value);
            hashes.add(machine.hash());
            hashes.add(machine.parts());
        }
        assertThat(hashes).doesNotHaveDuplicates();
    }

    record Tree(String name, List<Tree> children) {}

    record Moved(@JsonProperty("children") List<Moved> nodes, String name) {}

    record Extended(String name, List<Extended> children, int size) {}

    record Retyped(UUID name, List<Retyped> children) {}

    record Unordered(String name, Set<Unordered> children) {}

    private static long scheme(Record state) {
        return StateHolder.of(state).stateHasher().scheme();
    }

    @Test
    void changeThatIsNotStoredKeepsTheSchemeAndTheHash() {
        Tree before = new Tree("a", List.of(new Tree("b", List.of())));
        Moved after = new Moved(List.of(new Moved(List.of(), "b")), "a");
        assertThat(scheme(after)).isEqualTo(scheme(before));
        assertThat(StateHolder.of(after).hash()).isEqualTo(StateHolder.of(before).hash());
    }

    @Test
    void changeOfTheStoredStructureChangesTheScheme() {
        assertThat(
                        List.of(
                                scheme(new Tree("", List.of())),
                                scheme(new Extended("", List.of(), 0)),
                                scheme(new Retyped(new UUID(0, 0), List.of())),
                                scheme(new Unordered("", Set.of())),
                                scheme(new Names(Set.of())),
                                scheme(new Linked(new LinkedHashSet<>()))))
                .doesNotHaveDuplicates();
    }

    @Test
    void machineWithItsOwnHashHasNoHasher() {
        class Hashing extends StateHolder<Value> {
            Hashing() {
                super(Value.class, Color.RED);
            }

            @Override
            public OptionalLong stateHash() {
                return OptionalLong.of(1);
            }
        }
        assertThat(new Hashing().stateHasher()).isNull();
        assertThat(new Hashing() {}.stateHasher()).isNull();
    }
}
