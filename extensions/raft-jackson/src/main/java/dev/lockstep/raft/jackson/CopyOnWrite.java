package dev.lockstep.raft.jackson;

import java.util.AbstractCollection;
import java.util.AbstractList;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.RandomAccess;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Mutable collections that share their content until they are first modified. A snapshot does not
 * say whether equal collections were one immutable instance or several mutable ones, so a restore
 * must give them the size of the first and the behaviour of the second.
 *
 * <p>The content holds only immutable values, and nothing else may modify it.
 */
final class CopyOnWrite {
    private CopyOnWrite() {}

    /** Returns a new collection with the content of a restored list, set or map. */
    @SuppressWarnings("unchecked") // restored collections accept any element
    static Object of(Object content, Shape shape) {
        if (!(shape instanceof KeyedShape keyed)) {
            return new SharedList((List<@Nullable Object>) content);
        }
        return content instanceof Set<?>
                ? new SharedSet((Set<@Nullable Object>) content, keyed.keys())
                : new SharedMap((Map<@Nullable Object, @Nullable Object>) content, keyed.keys());
    }

    private static final class SharedList extends AbstractList<@Nullable Object>
            implements RandomAccess {
        private List<@Nullable Object> content;
        private boolean owned;

        SharedList(List<@Nullable Object> content) {
            this.content = content;
        }

        private List<@Nullable Object> own() {
            if (!owned) {
                content = new ArrayList<>(content);
                owned = true;
            }
            return content;
        }

        @Override
        public int size() {
            return content.size();
        }

        @Override
        public @Nullable Object get(int index) {
            return content.get(index);
        }

        @Override
        public @Nullable Object set(int index, @Nullable Object element) {
            return own().set(index, element);
        }

        @Override
        public void add(int index, @Nullable Object element) {
            own().add(index, element);
            modCount++;
        }

        @Override
        public boolean addAll(Collection<? extends @Nullable Object> elements) {
            return addAll(size(), elements);
        }

        @Override
        public boolean addAll(int index, Collection<? extends @Nullable Object> elements) {
            boolean changed = own().addAll(index, elements);
            modCount++;
            return changed;
        }

        @Override
        public @Nullable Object remove(int index) {
            Object removed = own().remove(index);
            modCount++;
            return removed;
        }

        @Override
        protected void removeRange(int from, int to) {
            own().subList(from, to).clear();
            modCount++;
        }

        @Override
        public boolean removeIf(Predicate<? super @Nullable Object> filter) {
            boolean changed = own().removeIf(filter);
            modCount += changed ? 1 : 0;
            return changed;
        }

        @Override
        public boolean removeAll(Collection<?> elements) {
            return removeIf(elements::contains);
        }

        @Override
        public boolean retainAll(Collection<?> elements) {
            return removeIf(element -> !elements.contains(element));
        }
    }

    private static final class SharedSet extends AbstractSet<@Nullable Object> {
        private final Shape keys;
        private Set<@Nullable Object> content;
        private boolean owned;

        SharedSet(Set<@Nullable Object> content, Shape keys) {
            this.content = content;
            this.keys = keys;
        }

        private Set<@Nullable Object> own() {
            if (!owned) {
                Set<@Nullable Object> copy = Order.of(content).newSet(keys);
                content.forEach(element -> KeyedShape.load(copy, element));
                content = copy;
                owned = true;
            }
            return content;
        }

        @Override
        public int size() {
            return content.size();
        }

        @Override
        public boolean contains(@Nullable Object element) {
            return content.contains(element);
        }

        @Override
        public boolean add(@Nullable Object element) {
            return own().add(element);
        }

        @Override
        public boolean remove(@Nullable Object element) {
            return own().remove(element);
        }

        @Override
        public Iterator<@Nullable Object> iterator() {
            return owned
                    ? content.iterator()
                    : new Cursor<@Nullable Object, @Nullable Object>(
                            content.iterator(), element -> element, this::remove);
        }

        @Override
        public Spliterator<@Nullable Object> spliterator() {
            return content.spliterator();
        }
    }

    private static final class SharedMap extends AbstractMap<@Nullable Object, @Nullable Object> {
        private final Shape keys;
        private Map<@Nullable Object, @Nullable Object> content;
        private boolean owned;

        SharedMap(Map<@Nullable Object, @Nullable Object> content, Shape keys) {
            this.content = content;
            this.keys = keys;
        }

        private Map<@Nullable Object, @Nullable Object> own() {
            if (!owned) {
                Map<@Nullable Object, @Nullable Object> copy =
                        Order.of(content.keySet()).newMap(keys);
                content.forEach((key, value) -> KeyedShape.load(copy, key, value));
                content = copy;
                owned = true;
            }
            return content;
        }

        @Override
        public int size() {
            return content.size();
        }

        @Override
        public boolean containsKey(@Nullable Object key) {
            return content.containsKey(key);
        }

        @Override
        public @Nullable Object get(@Nullable Object key) {
            return content.get(key);
        }

        @Override
        public @Nullable Object put(@Nullable Object key, @Nullable Object value) {
            return own().put(key, value);
        }

        @Override
        public @Nullable Object remove(@Nullable Object key) {
            return own().remove(key);
        }

        @Override
        public Set<@Nullable Object> keySet() {
            return new AbstractSet<@Nullable Object>() {
                @Override
                public int size() {
                    return content.size();
                }

                @Override
                public boolean contains(@Nullable Object key) {
                    return containsKey(key);
                }

                @Override
                public boolean remove(@Nullable Object key) {
                    return own().keySet().remove(key);
                }

                @Override
                public Iterator<@Nullable Object> iterator() {
                    return owned
                            ? content.keySet().iterator()
                            : new Cursor<@Nullable Object, @Nullable Object>(
                                    content.keySet().iterator(), key -> key, this::remove);
                }

                @Override
                public Spliterator<@Nullable Object> spliterator() {
                    return content.keySet().spliterator();
                }
            };
        }

        @Override
        public Collection<@Nullable Object> values() {
            return new AbstractCollection<@Nullable Object>() {
                @Override
                public int size() {
                    return content.size();
                }

                @Override
                public Iterator<@Nullable Object> iterator() {
                    return owned
                            ? content.values().iterator()
                            : new Cursor<@Nullable Object, @Nullable Object>(
                                    content.keySet().iterator(),
                                    SharedMap.this::get,
                                    SharedMap.this::remove);
                }

                @Override
                public Spliterator<@Nullable Object> spliterator() {
                    return Spliterators.spliterator(this, Spliterator.ORDERED);
                }
            };
        }

        @Override
        public Set<Map.Entry<@Nullable Object, @Nullable Object>> entrySet() {
            return new AbstractSet<>() {
                @Override
                public int size() {
                    return content.size();
                }

                @Override
                public Iterator<Map.Entry<@Nullable Object, @Nullable Object>> iterator() {
                    return owned
                            ? content.entrySet().iterator()
                            : new Cursor<>(
                                    content.entrySet().iterator(),
                                    SharedEntry::new,
                                    entry -> SharedMap.this.remove(entry.getKey()));
                }

                @Override
                public Spliterator<Map.Entry<@Nullable Object, @Nullable Object>> spliterator() {
                    return Spliterators.spliterator(
                            this, Spliterator.ORDERED | Spliterator.DISTINCT);
                }
            };
        }

        /** Reads and writes through the map, which may take its own copy during an iteration. */
        private final class SharedEntry implements Map.Entry<@Nullable Object, @Nullable Object> {
            private final Map.Entry<@Nullable Object, @Nullable Object> shared;

            SharedEntry(Map.Entry<@Nullable Object, @Nullable Object> shared) {
                this.shared = shared;
            }

            @Override
            public @Nullable Object getKey() {
                return shared.getKey();
            }

            @Override
            public @Nullable Object getValue() {
                return owned && containsKey(getKey()) ? get(getKey()) : shared.getValue();
            }

            @Override
            public @Nullable Object setValue(@Nullable Object value) {
                return own().replace(getKey(), value);
            }

            @Override
            public boolean equals(@Nullable Object other) {
                return new SimpleEntry<>(this).equals(other);
            }

            @Override
            public int hashCode() {
                return new SimpleEntry<>(this).hashCode();
            }

            @Override
            public String toString() {
                return getKey() + "=" + getValue();
            }
        }
    }

    /** Iterates shared content, and leaves each removal to the collection that shares it. */
    private static final class Cursor<S extends @Nullable Object, T extends @Nullable Object>
            implements Iterator<T> {
        private final Iterator<S> shared;
        private final Function<S, T> view;
        private final Consumer<S> remover;
        private @Nullable Runnable removal;

        Cursor(Iterator<S> shared, Function<S, T> view, Consumer<S> remover) {
            this.shared = shared;
            this.view = view;
            this.remover = remover;
        }

        @Override
        public boolean hasNext() {
            return shared.hasNext();
        }

        @Override
        public T next() {
            S item = shared.next();
            removal = () -> remover.accept(item);
            return view.apply(item);
        }

        @Override
        public void remove() {
            if (removal == null) {
                throw new IllegalStateException("remove must follow next");
            }
            removal.run();
            removal = null;
        }
    }
}
