package dev.lockstep.raft.jackson;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Gives a result's sorted set or map the order that its writer had, although no comparator is
 * stored.
 *
 * <p>Items in canonical order stand for the natural order, as in every other document. Any other
 * order is written as it is, and marked as {@code {"linked":[...]}} if it happens to be canonical.
 */
final class ResultOrder {
    private ResultOrder() {}

    /** Copies a linked set or map into a tree, in its own order or in the natural one. */
    static Object sorted(Object items, boolean isOwnOrder) {
        Set<?> keys = items instanceof Map<?, ?> map ? map.keySet() : (Set<?>) items;
        Comparator<Object> order = isOwnOrder ? orderOf(List.copyOf(keys)) : null;
        if (items instanceof Map<?, ?> map) {
            Map<Object, Object> tree =
                    order instanceof Ranks ranks ? ranks.newMap() : new TreeMap<>(order);
            tree.putAll(map);
            KeyedShape.checkDistinct(map.size(), tree.size());
            return tree;
        }
        Set<Object> tree = order instanceof Ranks ranks ? ranks.newSet() : new TreeSet<>(order);
        tree.addAll(keys);
        KeyedShape.checkDistinct(keys.size(), tree.size());
        return tree;
    }

    @SuppressWarnings("unchecked") // the keys of a sorted type are comparable
    private static Comparator<Object> orderOf(List<?> keys) {
        if (UndeclaredOrder.ascendsNaturally(keys.reversed())) {
            return (a, b) -> ((Comparable<Object>) b).compareTo(a);
        }
        Map<Object, Integer> positions = new HashMap<>();
        keys.forEach(key -> positions.put(key, positions.size()));
        return new Ranks(positions);
    }

    /** Orders the keys that were received. Where another key belongs is unknown. */
    private record Ranks(Map<Object, Integer> positions) implements Comparator<Object> {
        @Override
        public int compare(Object a, Object b) {
            return Integer.compare(positionOf(a), positionOf(b));
        }

        private int positionOf(Object key) {
            Integer position = positions.get(key);
            if (position == null) {
                throw new ClassCastException(
                        "this result was sorted by a Comparator, which is not sent, so it has no place for another key. Copy it into a TreeMap or TreeSet with that Comparator");
            }
            return position;
        }

        Map<Object, Object> newMap() {
            return new TreeMap<>(this) {
                @Override
                public @Nullable Object get(Object key) {
                    return positions.containsKey(key) ? super.get(key) : null;
                }

                @Override
                public boolean containsKey(Object key) {
                    return positions.containsKey(key) && super.containsKey(key);
                }
            };
        }

        Set<Object> newSet() {
            return new TreeSet<>(this) {
                @Override
                public boolean contains(Object key) {
                    return positions.containsKey(key) && super.contains(key);
                }
            };
        }
    }
}
