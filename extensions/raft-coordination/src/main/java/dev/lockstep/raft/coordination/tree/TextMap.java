package dev.lockstep.raft.coordination.tree;

import java.io.Serial;
import java.io.Serializable;
import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A modifiable sorted map, or a range of one, that starts from a shared tree. A change replaces
 * this map's root, so the tree's other users never see it.
 */
@SuppressWarnings("JdkObsolete") // the type that the API returns
final class TextMap extends AbstractMap<String, String>
        implements SortedMap<String, String>, Serializable {
    @Serial private static final long serialVersionUID = 1;

    /** A value, which may be decoded on demand. */
    interface Text {
        String get();
    }

    /** The state that a map has in common with its ranges. */
    private static final class Root {
        @Nullable Node<Text> tree;
    }

    private final transient Root root;
    private final String from;

    /** Exclusive, or null for no bound. */
    private final @Nullable String to;

    TextMap(@Nullable Node<Text> tree) {
        this(new Root(), "", null);
        root.tree = tree;
    }

    private TextMap(Root root, String from, @Nullable String to) {
        this.root = root;
        this.from = from;
        this.to = to;
    }

    private boolean covers(String key) {
        return key.compareTo(from) >= 0 && (to == null || key.compareTo(to) < 0);
    }

    private String checkCovers(String key) {
        if (!covers(key)) {
            throw new IllegalArgumentException("key out of range: " + key);
        }
        return key;
    }

    private int startIndex() {
        return from.isEmpty() ? 0 : Node.rank(root.tree, from);
    }

    private int endIndex() {
        return to == null ? Node.sizeOf(root.tree) : Node.rank(root.tree, to);
    }

    private @Nullable Text find(Object key) {
        return covers((String) key) ? Node.find(root.tree, (String) key) : null;
    }

    private @Nullable String set(String key, @Nullable Text text) {
        String previous = get(key);
        root.tree = Node.update(root.tree, new String[] {key}, _ -> text);
        return previous;
    }

    @Override
    public int size() {
        return endIndex() - startIndex();
    }

    @Override
    public boolean containsKey(Object key) {
        return find(key) != null;
    }

    @Override
    public @Nullable String get(Object key) {
        Text text = find(key);
        return text == null ? null : text.get();
    }

    @Override
    public @Nullable String put(String key, String value) {
        return set(checkCovers(key), () -> value);
    }

    @Override
    public @Nullable String remove(Object key) {
        return containsKey(key) ? set((String) key, null) : null;
    }

    @Override
    public @Nullable Comparator<? super String> comparator() {
        return null;
    }

    @Override
    public SortedMap<String, String> subMap(String fromKey, String toKey) {
        return tailMap(fromKey).headMap(toKey);
    }

    @Override
    public SortedMap<String, String> headMap(String toKey) {
        return new TextMap(root, from, toKey.equals(to) ? toKey : checkCovers(toKey));
    }

    @Override
    public SortedMap<String, String> tailMap(String fromKey) {
        return new TextMap(root, checkCovers(fromKey), to);
    }

    @Override
    public String firstKey() {
        return keySet().iterator().next();
    }

    @Override
    public String lastKey() {
        if (isEmpty()) {
            throw new NoSuchElementException();
        }
        return Node.at(root.tree, endIndex() - 1).key();
    }

    @Override
    public Set<String> keySet() {
        return new View<>(Node::key) {
            @Override
            public boolean contains(Object key) {
                return containsKey(key);
            }

            @Override
            public boolean remove(Object key) {
                boolean present = containsKey(key);
                TextMap.this.remove(key);
                return present;
            }

            @Override
            public Spliterator<String> spliterator() {
                return Spliterators.spliterator(
                        this, Spliterator.ORDERED | Spliterator.DISTINCT | Spliterator.SORTED);
            }
        };
    }

    @Override
    public Set<Map.Entry<String, String>> entrySet() {
        return new View<Map.Entry<String, String>>(LiveEntry::new) {
            @Override
            public boolean contains(Object other) {
                return other instanceof Map.Entry<?, ?> entry
                        && entry.getKey() instanceof String key
                        && containsKey(key)
                        && Objects.equals(get(key), entry.getValue());
            }

            @Override
            public boolean remove(Object other) {
                return contains(other) && keySet().remove(((Map.Entry<?, ?>) other).getKey());
            }
        };
    }

    @Override
    public Collection<String> values() {
        return new AbstractCollection<>() {
            @Override
            public int size() {
                return TextMap.this.size();
            }

            @Override
            public Iterator<String> iterator() {
                return new Cursor<>(node -> node.value().get());
            }

            @Override
            public Spliterator<String> spliterator() {
                return Spliterators.spliterator(this, Spliterator.ORDERED);
            }
        };
    }

    @Serial
    private Object writeReplace() {
        return new TreeMap<>(this);
    }

    private abstract class View<T> extends AbstractSet<T> {
        private final Function<Node<Text>, T> element;

        View(Function<Node<Text>, T> element) {
            this.element = element;
        }

        @Override
        public int size() {
            return TextMap.this.size();
        }

        @Override
        public Iterator<T> iterator() {
            return new Cursor<>(element);
        }

        @Override
        public Spliterator<T> spliterator() {
            return Spliterators.spliterator(this, Spliterator.ORDERED | Spliterator.DISTINCT);
        }
    }

    /** After a change of the map, continues after the last key that it returned. */
    private final class Cursor<T> implements Iterator<T> {
        private final Function<Node<Text>, T> element;
        private @Nullable Node<Text> tree;
        private Iterator<Node<Text>> nodes = Collections.emptyIterator();
        private int remaining;
        private @Nullable String last;

        Cursor(Function<Node<Text>, T> element) {
            this.element = element;
        }

        @Override
        @SuppressWarnings("ReferenceEquality") // every change makes a new root
        public boolean hasNext() {
            if (tree != root.tree) {
                tree = root.tree;
                int index = last == null ? startIndex() : Node.rank(tree, last + '\0');
                nodes = Node.iterator(tree, index, node -> node);
                remaining = endIndex() - index;
            }
            return remaining > 0;
        }

        @Override
        public T next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            remaining--;
            Node<Text> node = nodes.next();
            last = node.key();
            return element.apply(node);
        }

        @Override
        public void remove() {
            if (last == null || !keySet().remove(last)) {
                throw new IllegalStateException();
            }
        }
    }

    /** Reads and writes the map for as long as that has the key. */
    private final class LiveEntry implements Map.Entry<String, String> {
        private final @Nullable Node<Text> tree = root.tree;
        private final String key;
        private Text text;

        LiveEntry(Node<Text> node) {
            key = node.key();
            text = node.value();
        }

        @Override
        public String getKey() {
            return key;
        }

        @Override
        @SuppressWarnings("ReferenceEquality") // every change makes a new root
        public String getValue() {
            return (tree == root.tree ? text : Objects.requireNonNullElse(find(key), text)).get();
        }

        @Override
        public String setValue(String value) {
            String previous = getValue();
            text = () -> value;
            if (containsKey(key)) {
                set(key, text);
            }
            return previous;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return new SimpleImmutableEntry<>(this).equals(other);
        }

        @Override
        public int hashCode() {
            return key.hashCode() ^ Objects.hashCode(getValue());
        }

        @Override
        public String toString() {
            return key + "=" + getValue();
        }
    }
}
