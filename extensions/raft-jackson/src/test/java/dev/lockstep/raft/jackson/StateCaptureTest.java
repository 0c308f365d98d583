package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.spi.SnapshotSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StateCaptureTest {
    /** Enough for a collection to be written through a view. */
    private static final int LARGE = 2000;

    record Numbers(List<Integer> numbers) {}

    record Shop(Map<String, Numbers> orders, Set<String> names) {}

    private static List<Integer> descending(int size) {
        return new ArrayList<>(IntStream.range(0, size).mapToObj(i -> size - i).toList());
    }

    private static Shop fill(Map<String, Numbers> orders, Set<String> names) {
        Numbers shared = new Numbers(descending(40));
        for (int n : descending(LARGE)) {
            orders.put("o" + n, n % 100 == 0 ? shared : new Numbers(descending(n % 3)));
            names.add("n" + n);
        }
        orders.put("large", new Numbers(descending(LARGE)));
        return new Shop(orders, names);
    }

    @Test
    void largeCollectionsAreWrittenAsTheRunningOnesWouldBe() throws IOException {
        for (Shop shop :
                List.of(
                        fill(new HashMap<>(), new HashSet<>()),
                        fill(new TreeMap<>(), new TreeSet<>()),
                        fill(new LinkedHashMap<>(), new LinkedHashSet<>()))) {
            JsonFormat<Shop> direct = new JsonFormat<>(Shop.class, Purpose.STATE, List.of());
            String expected = direct.encode(shop).asString();
            StateHolder<Shop> machine = StateHolder.of(shop);
            SnapshotSource captured = machine.snapshot();
            assertThat(machine.restart().json()).isEqualTo(expected);
            shop.orders().values().forEach(order -> order.numbers().clear());
            shop.orders().clear();
            shop.names().clear();
            assertThat(StateHolder.text(captured)).isEqualTo(expected);
        }
    }

    @Test
    void snapshotSeesNoLaterChangeOfAListOfScalars() throws IOException {
        Numbers state = new Numbers(descending(2));
        SnapshotSource captured = StateHolder.of(state).snapshot();
        state.numbers().clear();
        assertThat(StateHolder.text(captured)).isEqualTo("{\"numbers\":[2,1]}");
    }

    record Positive(List<Integer> numbers) {
        Positive {
            if (numbers.contains(0)) {
                throw new IllegalArgumentException("zero");
            }
        }
    }

    record Checked(Map<String, Positive> byName) {}

    /** Such a snapshot would replace the log, and could never be restored. */
    @Test
    void stateThatItsConstructorRefusesFailsTheSnapshot() {
        for (int size : List.of(1, LARGE)) {
            Positive positive = new Positive(descending(size));
            StateHolder<Checked> machine = StateHolder.of(new Checked(Map.of("p", positive)));
            positive.numbers().add(0);
            assertThatThrownBy(machine::json)
                    .hasMessageContaining("Checked.byName[\"p\"]")
                    .hasMessageContaining("zero");
        }
    }

    record Sorted(List<Integer> numbers) {
        Sorted {
            Collections.sort(numbers);
        }
    }

    @Test
    void constructorMayModifyALargeArgument() throws IOException {
        Sorted state = new Sorted(descending(LARGE));
        assertThat(StateHolder.of(state).restart().state()).isEqualTo(state);
    }

    @Test
    @SuppressWarnings("IdentityHashMapUsage") // it is the only map that holds a key twice
    void keyThatAppearsTwiceFailsTheSnapshot() {
        for (int size : List.of(0, LARGE)) {
            Map<String, Numbers> orders = new IdentityHashMap<>();
            StateHolder<Shop> machine = StateHolder.of(new Shop(orders, Set.of()));
            descending(size).forEach(n -> orders.put("o" + n, null));
            orders.put(String.valueOf(new char[] {'a'}), null);
            orders.put(String.valueOf(new char[] {'a'}), null);
            assertThatThrownBy(machine::json)
                    .hasMessageContaining("Shop.orders")
                    .hasMessageContaining("same key twice");
        }
    }

    record Nested(List<Map<String, Integer>> tables) {}

    @Test
    void refusedCollectionIsNamedByItsPath() {
        Nested state = new Nested(List.of(Map.of(), new TreeMap<>(Comparator.reverseOrder())));
        assertThatThrownBy(() -> StateHolder.of(state))
                .hasMessageStartingWith("cannot store Nested.tables[1]: ")
                .hasMessageContaining("comparator");
    }

    @Test
    void mapInAccessOrderIsRefusedAndLeftUnchanged() {
        Map<String, Integer> cache = new LinkedHashMap<>(4, 1, true);
        List.of("c", "a", "b").forEach(key -> cache.put(key, 1));
        StateHolder<Nested> machine = StateHolder.of(new Nested(List.of()));
        machine.setState(new Nested(List.of(cache)));
        assertThatThrownBy(machine::snapshot)
                .hasMessageContaining("Nested.tables[0]")
                .hasMessageContaining("access order");
        assertThat(cache.keySet()).containsExactly("c", "a", "b");
    }
}
