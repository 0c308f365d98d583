package dev.lockstep.raft.jackson;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.Spliterator;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The iteration order of a set or map, which a restored replica must reproduce. */
enum Order {
    /** The order of the keys' {@link Shape}. It replaces the order of a hash table. */
    CANONICAL("canonical"),

    /** The order of the keys' {@code compareTo}. */
    NATURAL("sorted"),

    INSERTION("linked"),

    /** The order of a declared {@code EnumSet} or {@code EnumMap}, which is never stored. */
    ENUM("enum");

    private static final Class<?> SINGLETON_SPLITERATOR =
            Collections.singleton(1).spliterator().getClass();

    final String storedName;

    Order(String storedName) {
        this.storedName = storedName;
    }

    /** Returns the order of a set. Its spliterator reports it even through an unmodifiable view. */
    static Order of(Collection<?> keys) {
        Spliterator<?> spliterator = keys.spliterator();
        if (!spliterator.hasCharacteristics(Spliterator.SORTED)) {
            return spliterator.hasCharacteristics(Spliterator.ORDERED) ? INSERTION : CANONICAL;
        }
        return sortedBy(spliterator.getComparator());
    }

    /**
     * Returns whether this JDK reports an order for a set that has none on JDK 17, as JDK 25 does
     * for {@code Set.of(x)}. A stored log does not say which JDK has applied it.
     */
    static boolean dependsOnJdk(Collection<?> keys) {
        return keys.spliterator().getClass() == SINGLETON_SPLITERATOR && refusesNull(keys);
    }

    /** Tells {@code Set.of(x)} from {@code Collections.singleton(x)}, also behind a view. */
    private static boolean refusesNull(Collection<?> keys) {
        try {
            boolean unused = keys.contains(null);
            return false;
        } catch (NullPointerException e) {
            return true;
        }
    }

    /** Returns the order of a sorted set or map, or throws if a restore cannot reproduce it. */
    static Order sortedBy(@Nullable Comparator<?> comparator) {
        if (comparator instanceof Shape) {
            return CANONICAL;
        }
        if (comparator == null || comparator.equals(Comparator.naturalOrder())) {
            return NATURAL;
        }
        throw new IllegalArgumentException(
                "the state has a sorted set or map with a comparator, which a snapshot cannot store."
                        + " Use keys that implement Comparable instead");
    }

    /** Returns whether a value is a set or map whose order can differ between processes. */
    static boolean isUnspecified(@Nullable Object value) {
        return value != null
                && (value instanceof Map<?, ?> map ? map.keySet() : value) instanceof Set<?> keys
                && !keys.isEmpty()
                && (!keys.spliterator().hasCharacteristics(Spliterator.ORDERED)
                        || dependsOnJdk(keys))
                && UndeclaredOrder.isUnspecified(value);
    }

    static Order named(String storedName) {
        for (Order order : values()) {
            if (order.storedName.equals(storedName)) {
                return order;
            }
        }
        throw Shape.unknown("order", storedName, Order.class);
    }

    @SuppressWarnings({"unchecked", "rawtypes"}) // the keys of an EnumMap are enum constants
    Map<@Nullable Object, @Nullable Object> newMap(Shape keys) {
        return switch (this) {
            case CANONICAL -> keys.suitsHashIndex() ? new CanonicalMap(keys) : new TreeMap<>(keys);
            case NATURAL -> new TreeMap<>();
            case INSERTION -> new LinkedHashMap<>();
            case ENUM -> new EnumMap(((ScalarShape<?>) keys).type());
        };
    }

    @SuppressWarnings({"unchecked", "rawtypes"}) // the elements of an EnumSet are enum constants
    Set<@Nullable Object> newSet(Shape keys) {
        return switch (this) {
            case CANONICAL ->
                    keys.suitsHashIndex() ? new CanonicalMap(keys).asSet() : new TreeSet<>(keys);
            case NATURAL -> new TreeSet<>();
            case INSERTION -> new LinkedHashSet<>();
            case ENUM -> EnumSet.noneOf((Class) ((ScalarShape<?>) keys).type());
        };
    }
}
