package dev.lockstep.raft.jackson;

import java.util.AbstractList;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Read-only collections over a {@link Capture}, which rebuild each value when it is read. A set or
 * map reports its {@link Order} through its spliterator, as those of the JDK do.
 */
final class CapturedViews {
    /** A key, and the slot of its value if it has one. */
    private record Item(@Nullable Object key, int valueSlot) {}

    /** Provides the value of a slot. */
    interface Values {
        @Nullable Object at(Layout declared, int slot);
    }

    private CapturedViews() {}

    /** Returns a view of the collection at a slot. That of a queue is a list. */
    static Object of(Capture capture, Layout layout, int slot, Values values) {
        Layout first = layout.parts[0];
        int[] slots = capture.items(layout, slot);
        if (!layout.isKeyed()) {
            return list(slots.length, i -> values.at(first, slots[i]));
        }
        Order order = capture.order(slot);
        List<Item> items = new ArrayList<>();
        for (int at : slots) {
            items.add(new Item(values.at(first, at), capture.next(at)));
        }
        if (order == Order.CANONICAL) {
            items.sort((a, b) -> first.shape.compare(a.key(), b.key()));
            for (int i = 1; i < items.size(); i++) {
                if (first.shape.compare(items.get(i - 1).key(), items.get(i).key()) == 0) {
                    throw new IllegalArgumentException("a set or map has the same key twice");
                }
            }
        }
        Keys keys = new Keys(items, order, first.shape);
        return layout.kind == Layout.Kind.SET
                ? keys
                : new Entries(keys, at -> values.at(layout.parts[1], at));
    }

    private static <E extends @Nullable Object> List<E> list(int size, IntFunction<E> elements) {
        return new AbstractList<>() {
            @Override
            public E get(int index) {
                return elements.apply(index);
            }

            @Override
            public int size() {
                return size;
            }
        };
    }

    private static final class Keys extends AbstractSet<@Nullable Object> {
        private final List<Item> items;
        private final Order order;
        private final Shape shape;

        /** Built only if a record's constructor looks a key up. */
        private final Map<@Nullable Object, Item> index = new HashMap<>();

        Keys(List<Item> items, Order order, Shape shape) {
            this.items = items;
            this.order = order;
            this.shape = shape;
        }

        @Nullable Item find(@Nullable Object key) {
            if (index.isEmpty()) {
                items.forEach(item -> index.put(item.key(), item));
            }
            return index.get(key);
        }

        @Override
        public boolean contains(@Nullable Object key) {
            return find(key) != null;
        }

        @Override
        public int size() {
            return items.size();
        }

        @Override
        public Iterator<@Nullable Object> iterator() {
            return CapturedViews.<@Nullable Object>list(size(), i -> items.get(i).key()).iterator();
        }

        @Override
        public Spliterator<@Nullable Object> spliterator() {
            Iterator<@Nullable Object> keys = iterator();
            int sorted = order == Order.INSERTION ? 0 : Spliterator.SORTED;
            return new Spliterators.AbstractSpliterator<@Nullable Object>(
                    size(), Spliterator.DISTINCT | Spliterator.ORDERED | sorted) {
                @Override
                public boolean tryAdvance(Consumer<? super @Nullable Object> action) {
                    boolean more = keys.hasNext();
                    if (more) {
                        action.accept(keys.next());
                    }
                    return more;
                }

                @Override
                public @Nullable Comparator<@Nullable Object> getComparator() {
                    return order == Order.CANONICAL ? shape : null;
                }
            };
        }
    }

    private static final class Entries extends AbstractMap<@Nullable Object, @Nullable Object> {
        private final Keys keys;
        private final IntFunction<@Nullable Object> values;

        Entries(Keys keys, IntFunction<@Nullable Object> values) {
            this.keys = keys;
            this.values = values;
        }

        @Override
        public Set<@Nullable Object> keySet() {
            return keys;
        }

        @Override
        public boolean containsKey(@Nullable Object key) {
            return keys.contains(key);
        }

        @Override
        public @Nullable Object get(@Nullable Object key) {
            Item item = keys.find(key);
            return item == null ? null : values.apply(item.valueSlot());
        }

        @Override
        public Set<Entry<@Nullable Object, @Nullable Object>> entrySet() {
            List<Entry<@Nullable Object, @Nullable Object>> entries =
                    list(keys.size(), i -> new LazyEntry(keys.items.get(i), values));
            return new AbstractSet<>() {
                @Override
                public Iterator<Entry<@Nullable Object, @Nullable Object>> iterator() {
                    return entries.iterator();
                }

                @Override
                public int size() {
                    return entries.size();
                }
            };
        }
    }

    /** Holds no value, because a writer collects all entries in order to sort them. */
    private record LazyEntry(Item item, IntFunction<@Nullable Object> values)
            implements Map.Entry<@Nullable Object, @Nullable Object> {
        @Override
        public @Nullable Object getKey() {
            return item.key();
        }

        @Override
        public @Nullable Object getValue() {
            return values.apply(item.valueSlot());
        }

        @Override
        public @Nullable Object setValue(@Nullable Object value) {
            throw new UnsupportedOperationException();
        }
    }
}
