package dev.lockstep.raft.coordination.tree;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.Spliterator;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the shared collections with a {@link TreeMap}, and counts what they copy. */
class TreeListTest {
    private static final TreeList<String> EMPTY = new TreeList<>(value -> value);

    private static String key(int number) {
        return Integer.toString(1_000_000 + number);
    }

    /** Mixes single keys, scattered keys and runs, which unbalance a tree the most. */
    private static SortedMap<String, String> randomChanges(Random random, int keys) {
        SortedMap<String, String> changes = new TreeMap<>();
        int start = random.nextInt(keys);
        boolean run = random.nextBoolean();
        int removalsInTwo = random.nextInt(3);
        for (int i = random.nextInt(keys) >> random.nextInt(9); i >= 0; i--) {
            changes.put(
                    key(run ? (start + i) % keys : random.nextInt(keys)),
                    random.nextInt(2) < removalsInTwo ? null : "v" + random.nextInt());
        }
        return changes;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void everyVersionKeepsItsContents(int seed) {
        Random random = new Random(seed);
        SortedMap<String, String> model = new TreeMap<>();
        List<Runnable> checks = new ArrayList<>();
        TreeList<String> list = EMPTY;
        for (int step = 0; step < 100; step++) {
            SortedMap<String, String> changes = randomChanges(random, 200);
            changes.forEach((key, value) -> model.compute(key, (_, _) -> value));
            list = list.with(changes);
            list.texts().headMap(key(100)).clear();
            TreeList<String> version = list;
            SortedMap<String, String> expected = new TreeMap<>(model);
            checks.add(
                    () -> {
                        List<String> values = List.copyOf(expected.values());
                        assertThat(version.stream().toList()).isEqualTo(values);
                        assertThat(IntStream.range(0, version.size()).mapToObj(version::get))
                                .isEqualTo(values);
                        assertThat(version.texts()).isEqualTo(expected);
                    });
        }
        checks.forEach(Runnable::run);
    }

    @Test
    void listRefusesChangesAndIndexesOutOfRange() {
        List<String> list = EMPTY.with(new TreeMap<>(Map.of("a", "1")));

        assertThatThrownBy(list::clear).isInstanceOf(UnsupportedOperationException.class);
        assertThatThrownBy(() -> list.set(0, "")).isInstanceOf(UnsupportedOperationException.class);
        assertThatThrownBy(() -> list.get(1)).isInstanceOf(IndexOutOfBoundsException.class);
        assertThatThrownBy(() -> list.get(-1)).isInstanceOf(IndexOutOfBoundsException.class);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void textsAndTheirRangesBehaveLikeATreeMap(int seed) {
        Random random = new Random(seed);
        for (int round = 0; round < 100; round++) {
            SortedMap<String, String> start = new TreeMap<>();
            random.ints(random.nextInt(30), 0, 20).forEach(i -> start.put(key(i), "v" + i % 3));
            List<SortedMap<String, String>> models = new ArrayList<>(List.of(start));
            List<SortedMap<String, String>> maps =
                    new ArrayList<>(List.of(EMPTY.with(start).texts()));
            for (int step = 0; step < 30; step++) {
                int view = random.nextInt(maps.size());
                String key = key(random.nextInt(20));
                String other = key(random.nextInt(20));
                String value = random.nextInt(10) == 0 ? null : "v" + random.nextInt(3);
                List<Function<SortedMap<String, String>, Object>> calls = calls(key, other, value);
                int call = random.nextInt(calls.size());

                Object expected = outcome(calls.get(call), models.get(view));
                Object actual = outcome(calls.get(call), maps.get(view));

                assertThat(actual).as("call %d in round %d", call, round).isEqualTo(expected);
                assertThat(maps).as("after call %d", call).hasToString(models.toString());
                if (key.compareTo(other) < 0 && models.get(view).containsKey(key)) {
                    UnaryOperator<SortedMap<String, String>> range =
                            step % 2 == 0 ? map -> map.tailMap(key) : map -> map.headMap(key);
                    models.add(range.apply(models.get(view)));
                    maps.add(range.apply(maps.get(view)));
                }
            }
        }
    }

    @SuppressWarnings("ModifyCollectionInEnhancedForLoop") // a TreeMap permits replacing a value
    private static List<Function<SortedMap<String, String>, Object>> calls(
            String key, String other, String value) {
        return List.of(
                map -> map.get(key),
                map -> map.get(null),
                map -> map.containsKey(key),
                map -> map.containsValue(value),
                map -> map.put(key, value),
                map -> map.putIfAbsent(key, value),
                map -> map.merge(key, "+", String::concat),
                map -> map.remove(key),
                map -> List.of(map.size(), map.hashCode(), map.entrySet().hashCode()),
                map -> map.firstKey(),
                map -> map.lastKey(),
                map -> map.pollFirstEntry(),
                map -> map.pollLastEntry(),
                map -> map.reversed().toString(),
                map -> map.headMap(key),
                map -> map.tailMap(key),
                map -> map.subMap(key, other),
                map -> map.keySet().remove(key),
                map -> map.keySet().removeIf(key::equals),
                map -> map.keySet().spliterator().hasCharacteristics(Spliterator.SORTED),
                map -> map.values().remove(value),
                map -> map.entrySet().contains(Map.entry(key, "v1")),
                map -> map.entrySet().remove(Map.entry(key, "v1")),
                map -> map.entrySet().removeIf(entry -> "v2".equals(entry.getValue())),
                map -> map.entrySet().stream().map(entry -> entry.setValue(value)).toList(),
                map -> {
                    List<String> seen = new ArrayList<>();
                    for (Map.Entry<String, String> entry : map.entrySet()) {
                        map.replace(key, entry.getKey());
                        seen.add(entry.getValue());
                    }
                    return seen;
                },
                map -> {
                    List<String> seen = new ArrayList<>();
                    for (String next : map.values()) {
                        seen.add(next);
                        map.replace(map.lastKey(), value);
                    }
                    return seen;
                },
                map -> {
                    Iterator<String> keys = map.keySet().iterator();
                    String first = keys.next();
                    keys.remove();
                    keys.remove();
                    return first;
                });
    }

    private static Object outcome(
            Function<SortedMap<String, String>, Object> call, SortedMap<String, String> map) {
        try {
            return call.apply(map);
        } catch (RuntimeException e) {
            return e.getClass();
        }
    }

    @Test
    void textsAreSerializedAsATreeMap() throws Exception {
        SortedMap<String, String> model = new TreeMap<>(Map.of("a", "1", "b", "2"));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            out.writeObject(EMPTY.with(model).texts());
        }
        try (var in = new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray()))) {
            assertThat(in.readObject()).isInstanceOf(TreeMap.class).isEqualTo(model);
        }
    }

    @Test
    void textIsDecodedOnDemandAndOnceForAllVersions() {
        List<String> decoded = new ArrayList<>();
        TreeList<String> list =
                new TreeList<String>(
                                value -> {
                                    decoded.add(value);
                                    return value;
                                })
                        .with(new TreeMap<>(Map.of("a", "1", "b", "2")));

        assertThat(list.texts().get("a")).isEqualTo("1");
        assertThat(list.with(new TreeMap<>(Map.of("c", "3"))).texts().get("a")).isEqualTo("1");
        assertThat(decoded).containsExactly("1");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void treeStaysBalanced(int seed) {
        Random random = new Random(seed);
        Node<String> tree = null;
        for (int step = 0; step < 1_000; step++) {
            SortedMap<String, String> changes = randomChanges(random, 500);
            String[] keys = changes.keySet().toArray(new String[0]);
            tree = Node.update(tree, keys, index -> changes.get(keys[index]));
            assertThat(isBalanced(tree)).as("step %d", step).isTrue();
        }
    }

    private static boolean isBalanced(Node<String> tree) {
        if (tree == null) {
            return true;
        }
        int smaller = Math.min(Node.sizeOf(tree.left()), Node.sizeOf(tree.right()));
        return tree.size() - 1 - smaller <= Math.max(1, 3 * smaller)
                && isBalanced(tree.left())
                && isBalanced(tree.right());
    }

    @Test
    void updateCopiesOnlyThePathsToItsKeys() {
        Node<String> tree = Node.update(null, keys(0, 32_767), _ -> "old");
        Set<Node<String>> old = Collections.newSetFromMap(new IdentityHashMap<>());
        Node.iterator(tree, 0, node -> node).forEachRemaining(old::add);

        Node<String> put = Node.update(tree, keys(0, 1), _ -> "new");
        Node<String> cut = Node.update(tree, keys(5_000, 15_000), _ -> null);

        assertThat(newNodes(put, old)).as("the height of the tree").isEqualTo(15);
        assertThat(cut.size()).isEqualTo(22_767);
        assertThat(newNodes(cut, old)).as("both edges of the range").isLessThan(4 * 15);
    }

    private static String[] keys(int from, int to) {
        return IntStream.range(from, to).mapToObj(TreeListTest::key).toArray(String[]::new);
    }

    private static int newNodes(Node<String> tree, Set<Node<String>> old) {
        return tree == null || old.contains(tree)
                ? 0
                : 1 + newNodes(tree.left(), old) + newNodes(tree.right(), old);
    }
}
