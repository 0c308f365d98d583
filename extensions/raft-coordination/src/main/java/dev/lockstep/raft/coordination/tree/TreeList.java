package dev.lockstep.raft.coordination.tree;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.RandomAccess;
import java.util.SortedMap;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * An immutable list in the order of its elements' keys. Access by index, and a copy with one
 * element changed, take logarithmic time.
 */
public final class TreeList<E> extends AbstractList<E> implements RandomAccess {
    private final @Nullable Node<Element<E>> tree;
    private final Function<E, String> decoder;

    /** Creates an empty list, with the function that gives an element's text. */
    public TreeList(Function<E, String> decoder) {
        this(null, decoder);
    }

    private TreeList(@Nullable Node<Element<E>> tree, Function<E, String> decoder) {
        this.tree = tree;
        this.decoder = decoder;
    }

    /** Returns a copy with the given elements, and without the keys that map to null. */
    public TreeList<E> with(SortedMap<String, @Nullable E> changes) {
        List<@Nullable E> values = new ArrayList<>(changes.values());
        IntFunction<@Nullable Element<E>> elements =
                index -> {
                    E value = values.get(index);
                    return value == null ? null : new Element<>(value, decoder);
                };
        return new TreeList<>(
                Node.update(tree, changes.keySet().toArray(new String[0]), elements), decoder);
    }

    /** Returns a new, modifiable map from each key to its element's text, in constant time. */
    @SuppressWarnings("unchecked") // an immutable tree of elements is also one of texts
    public SortedMap<String, String> texts() {
        return new TextMap((Node<TextMap.Text>) (Node<?>) tree);
    }

    @Override
    public int size() {
        return Node.sizeOf(tree);
    }

    @Override
    public E get(int index) {
        return Node.at(tree, Objects.checkIndex(index, size())).value().value;
    }

    @Override
    public Iterator<E> iterator() {
        return Node.iterator(tree, 0, node -> node.value().value);
    }

    @Override
    public Spliterator<E> spliterator() {
        return Spliterators.spliterator(this, Spliterator.ORDERED);
    }

    private static final class Element<E> implements TextMap.Text {
        final E value;
        private final Function<E, String> decoder;

        /** Decoded on first use. Threads that race store equal, immutable strings. */
        private @Nullable String text;

        Element(E value, Function<E, String> decoder) {
            this.value = value;
            this.decoder = decoder;
        }

        @Override
        public String get() {
            String decoded = text;
            if (decoded == null) {
                decoded = decoder.apply(value);
                text = decoded;
            }
            return decoded;
        }
    }
}
