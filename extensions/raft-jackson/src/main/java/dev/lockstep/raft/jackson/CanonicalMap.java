package dev.lockstep.raft.jackson;

import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.ConcurrentModificationException;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A map that finds keys by {@code hashCode} and {@code equals}, and iterates in the order of their
 * {@link Shape}. The order is built by the first iteration and maintained from then on, so a map
 * that only serves lookups never compares keys. Several threads may read it at once.
 *
 * <p>Release 0.3.0 compared keys by their components only, so its data can hold keys that differ
 * but are equal by a record's own {@code equals}. {@link #load} keeps them all. A lookup then finds
 * the key with the same components, or else the first equal one in order.
 */
final class CanonicalMap extends AbstractMap<@Nullable Object, @Nullable Object>
        implements LazilyOrdered {
    private static final class Node implements Map.Entry<@Nullable Object, @Nullable Object> {
        final int hash;
        final @Nullable Object key;
        @Nullable Object value;
        @Nullable Node next;

        /** The index in {@link CanonicalMap#nodes}. */
        int position;

        Node(int hash, @Nullable Object key, @Nullable Object value) {
            this.hash = hash;
            this.key = key;
            this.value = value;
        }

        @Override
        public @Nullable Object getKey() {
            return key;
        }

        @Override
        public @Nullable Object getValue() {
            return value;
        }

        @Override
        public @Nullable Object setValue(@Nullable Object replacement) {
            Object previous = value;
            value = replacement;
            return previous;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Map.Entry<?, ?> entry
                    && Objects.equals(key, entry.getKey())
                    && Objects.equals(value, entry.getValue());
        }

        @Override
        public int hashCode() {
            return Objects.hashCode(key) ^ Objects.hashCode(value);
        }

        @Override
        public String toString() {
            return key + "=" + value;
        }
    }

    private final Shape keys;

    /** Roughly in order of insertion: fast to walk, and already sorted after a restore. */
    private final List<Node> nodes = new ArrayList<>(0);

    private @Nullable Node[] buckets = new Node[2];
    private volatile @Nullable SortedChunks<Node> order;
    private boolean hasEqualKeys;
    private int changes;

    CanonicalMap(Shape keys) {
        this.keys = keys;
    }

    private static int hash(@Nullable Object key) {
        int hash = Objects.hashCode(key);
        return hash ^ (hash >>> 16);
    }

    private @Nullable Node find(@Nullable Object key, int hash) {
        Node found = null;
        for (Node node = buckets[hash & (buckets.length - 1)]; node != null; node = node.next) {
            if (node.hash == hash && Objects.equals(key, node.key)) {
                if (!hasEqualKeys || keys.compare(key, node.key) == 0) {
                    return node;
                }
                if (found == null || keys.compare(node.key, found.key) < 0) {
                    found = node;
                }
            }
        }
        return found;
    }

    @Override
    public int size() {
        return nodes.size();
    }

    @Override
    public boolean containsKey(@Nullable Object key) {
        return find(key, hash(key)) != null;
    }

    @Override
    public @Nullable Object get(@Nullable Object key) {
        Node node = find(key, hash(key));
        return node == null ? null : node.value;
    }

    @Override
    public @Nullable Object put(@Nullable Object key, @Nullable Object value) {
        int hash = hash(key);
        Node node = find(key, hash);
        if (node != null) {
            return node.setValue(value);
        }
        add(new Node(hash, key, value));
        return null;
    }

    /** Adds a stored entry, unless a key with the same components is present. */
    void load(@Nullable Object key, @Nullable Object value) {
        int hash = hash(key);
        Node equal = find(key, hash);
        if (equal == null || keys.compare(key, equal.key) != 0) {
            hasEqualKeys |= equal != null;
            add(new Node(hash, key, value));
        }
    }

    private void add(Node node) {
        SortedChunks<Node> sorted = order;
        if (sorted != null) {
            sorted.add(node);
        }
        if (nodes.size() >= buckets.length - buckets.length / 4) {
            buckets = new Node[buckets.length * 2];
            nodes.forEach(this::link);
        }
        node.position = nodes.size();
        nodes.add(node);
        link(node);
        changes++;
    }

    private void link(Node node) {
        int bucket = node.hash & (buckets.length - 1);
        node.next = buckets[bucket];
        buckets[bucket] = node;
    }

    @Override
    public @Nullable Object remove(@Nullable Object key) {
        Node node = find(key, hash(key));
        if (node == null) {
            return null;
        }
        SortedChunks<Node> sorted = order;
        if (sorted != null) {
            sorted.remove(node);
        }
        unlink(node);
        return node.value;
    }

    @SuppressWarnings("ReferenceEquality") // equal entries can be different nodes
    private void unlink(Node node) {
        int bucket = node.hash & (buckets.length - 1);
        if (buckets[bucket] == node) {
            buckets[bucket] = node.next;
        }
        for (Node before = buckets[bucket]; before != null; before = before.next) {
            if (before.next == node) {
                before.next = node.next;
            }
        }
        Node last = nodes.remove(nodes.size() - 1);
        if (last != node) {
            last.position = node.position;
            nodes.set(node.position, last);
        }
        changes++;
    }

    @Override
    public void clear() {
        nodes.clear();
        buckets = new Node[2];
        order = null;
        changes++;
    }

    @Override
    public void forEachUnordered(BiConsumer<@Nullable Object, @Nullable Object> action) {
        for (Node node : nodes) {
            action.accept(node.key, node.value);
        }
    }

    private <T extends @Nullable Object> Iterator<T> iterate(Function<Node, T> part) {
        SortedChunks<Node> sorted = order;
        if (sorted == null) {
            sorted = new SortedChunks<>(nodes, (a, b) -> keys.compare(a.key, b.key));
            order = sorted;
        }
        Iterator<Node> inOrder = sorted.iterator();
        return new Iterator<T>() {
            private int expectedChanges = changes;
            private @Nullable Node last;

            @Override
            public boolean hasNext() {
                return inOrder.hasNext();
            }

            @Override
            public T next() {
                checkUnchanged();
                Node node = inOrder.next();
                last = node;
                return part.apply(node);
            }

            @Override
            public void remove() {
                Node node = last;
                if (node == null) {
                    throw new IllegalStateException("remove must follow next");
                }
                checkUnchanged();
                inOrder.remove();
                unlink(node);
                last = null;
                expectedChanges = changes;
            }

            private void checkUnchanged() {
                if (changes != expectedChanges) {
                    throw new ConcurrentModificationException();
                }
            }
        };
    }

    @Override
    public Set<@Nullable Object> keySet() {
        return new Keys(false);
    }

    /** Returns the keys as a set that also supports {@code add}. */
    Keys asSet() {
        return new Keys(true);
    }

    @Override
    public Collection<@Nullable Object> values() {
        return new AbstractCollection<@Nullable Object>() {
            @Override
            public int size() {
                return nodes.size();
            }

            @Override
            public Iterator<@Nullable Object> iterator() {
                return CanonicalMap.this.<@Nullable Object>iterate(Node::getValue);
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
                return nodes.size();
            }

            @Override
            public Iterator<Map.Entry<@Nullable Object, @Nullable Object>> iterator() {
                return iterate(node -> node);
            }

            @Override
            public boolean contains(@Nullable Object other) {
                return other instanceof Map.Entry<?, ?> entry
                        && entry.equals(find(entry.getKey(), hash(entry.getKey())));
            }

            @Override
            public Spliterator<Map.Entry<@Nullable Object, @Nullable Object>> spliterator() {
                return Spliterators.spliterator(this, Spliterator.ORDERED | Spliterator.DISTINCT);
            }
        };
    }

    /** The keys of the map, which also serve as the canonical set. */
    final class Keys extends AbstractSet<@Nullable Object> implements LazilyOrdered {
        private final boolean supportsAdd;

        private Keys(boolean supportsAdd) {
            this.supportsAdd = supportsAdd;
        }

        CanonicalMap map() {
            return CanonicalMap.this;
        }

        @Override
        public int size() {
            return nodes.size();
        }

        @Override
        public boolean contains(@Nullable Object key) {
            return containsKey(key);
        }

        @Override
        public boolean add(@Nullable Object key) {
            if (!supportsAdd) {
                throw new UnsupportedOperationException();
            }
            int before = size();
            put(key, null);
            return size() != before;
        }

        @Override
        public boolean remove(@Nullable Object key) {
            int before = size();
            CanonicalMap.this.remove(key);
            return size() != before;
        }

        @Override
        public void clear() {
            CanonicalMap.this.clear();
        }

        @Override
        public Iterator<@Nullable Object> iterator() {
            return CanonicalMap.this.<@Nullable Object>iterate(Node::getKey);
        }

        @Override
        public void forEachUnordered(BiConsumer<@Nullable Object, @Nullable Object> action) {
            CanonicalMap.this.forEachUnordered(action);
        }

        /** Reports the comparator, by which {@link Order} recognizes this set behind a view. */
        @Override
        public Spliterator<@Nullable Object> spliterator() {
            Spliterator<@Nullable Object> lazy = Spliterators.spliterator(this, 0);
            int characteristics =
                    Spliterator.ORDERED
                            | Spliterator.DISTINCT
                            | Spliterator.SORTED
                            | Spliterator.SIZED;
            return new Spliterators.AbstractSpliterator<@Nullable Object>(size(), characteristics) {
                @Override
                public boolean tryAdvance(Consumer<? super @Nullable Object> action) {
                    return lazy.tryAdvance(action);
                }

                @Override
                public Comparator<@Nullable Object> getComparator() {
                    return keys;
                }
            };
        }
    }
}
