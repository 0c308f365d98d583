package dev.lockstep.raft.jackson;

import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.Spliterator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the order of a set or map whose spliterator reports none, such as a {@code
 * CopyOnWriteArraySet} or a subclass of {@code AbstractSet}. A wrapper usually hands out the
 * spliterator or the iterator of the collection behind it, whose class tells the order.
 */
final class UndeclaredOrder {
    private enum Source {
        HASH_TABLE,
        SEQUENCE,
        TREE,
        UNKNOWN
    }

    private UndeclaredOrder() {}

    /** Returns the order under which a restore iterates the value as it iterates now. */
    static Order of(Object value, Shape shape) {
        Collection<?> keys = keysOf(value);
        Source source = sourceOf(value);
        if (source == Source.SEQUENCE) {
            return Order.INSERTION;
        }
        if (source == Source.HASH_TABLE || ascends(keys, shape)) {
            return Order.CANONICAL;
        }
        return source == Source.TREE && ascendsNaturally(keys) ? Order.NATURAL : Order.INSERTION;
    }

    /** Returns whether nothing shows that the value iterates alike in every process. */
    static boolean isUnspecified(Object value) {
        Source source = sourceOf(value);
        if (source == Source.SEQUENCE || source == Source.TREE) {
            return false;
        }
        // An EnumSet or EnumMap behind a view can only be told by its elements.
        Collection<?> keys = keysOf(value);
        return isHashTable(value.getClass().getName())
                || isHashTable(keys.spliterator().getClass().getName())
                || isHashTable(itemsOf(value).iterator().getClass().getName())
                || !keys.stream().allMatch(key -> key instanceof Enum<?>)
                || !ascendsNaturally(keys);
    }

    private static Source sourceOf(Object value) {
        String type = value.getClass().getName();
        if (type.startsWith("java.util.ImmutableCollections$")) {
            return Source.HASH_TABLE;
        }
        Spliterator<?> spliterator = keysOf(value).spliterator();
        String splitter = spliterator.getClass().getName();
        if (splitter.equals("java.util.Spliterators$ArraySpliterator")
                && spliterator.hasCharacteristics(Spliterator.IMMUTABLE)) {
            return Source.SEQUENCE; // a CopyOnWriteArraySet, also behind a view
        }
        String iterator = itemsOf(value).iterator().getClass().getName();
        if (contains(
                iterator, "Linked", "ArrayList", "ListItr", "ArrayDeque", "java.util.Arrays$")) {
            return Source.SEQUENCE;
        }
        if (contains(iterator, "TreeMap", "SkipList", "EnumSet", "EnumMap", "CanonicalMap")) {
            return Source.TREE;
        }
        return type.startsWith("java.")
                        || Stream.of(type, splitter, iterator)
                                .anyMatch(UndeclaredOrder::isHashTable)
                ? Source.HASH_TABLE
                : Source.UNKNOWN;
    }

    private static boolean isHashTable(String className) {
        String name = className.substring(className.lastIndexOf('.') + 1);
        return contains(name, "HashMap", "HashSet", "Hashtable", "ImmutableCollections")
                && !name.contains("Linked");
    }

    private static boolean contains(String name, String... parts) {
        return Stream.of(parts).anyMatch(name::contains);
    }

    @SuppressWarnings("unchecked") // a key that does not compare with another throws
    static boolean ascendsNaturally(Collection<?> keys) {
        try {
            return keys.stream().allMatch(key -> key instanceof Comparable<?>)
                    && ascends(keys, (a, b) -> ((Comparable<Object>) a).compareTo(b));
        } catch (ClassCastException e) {
            return false;
        }
    }

    static boolean ascends(Collection<?> keys, Comparator<Object> order) {
        Iterator<?> iterator = keys.iterator();
        @Nullable Object previous = iterator.hasNext() ? iterator.next() : null;
        while (iterator.hasNext()) {
            Object key = iterator.next();
            if (order.compare(previous, key) >= 0) {
                return false;
            }
            previous = key;
        }
        return true;
    }

    private static Collection<?> keysOf(Object value) {
        return value instanceof Map<?, ?> map ? map.keySet() : (Set<?>) value;
    }

    private static Collection<?> itemsOf(Object value) {
        return value instanceof Map<?, ?> map ? map.entrySet() : (Set<?>) value;
    }
}
