package dev.lockstep.raft.jackson;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import dev.lockstep.raft.spi.ComparableState.Difference;
import java.io.IOException;
import java.io.Writer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Walks two states of one type to their first difference. It compares what {@link StateDigest}
 * hashes. Unlike {@link StatePath} it shows keys and values, because they go to no host's log.
 */
final class StateWalk {
    private static final int MAX_TEXT_LENGTH = 200;
    private static final String ABSENT = "nothing";
    private static final JsonFactory JSON = new JsonFactory();

    private StateWalk() {}

    static @Nullable Difference firstDifference(Shape root, Object one, Object other) {
        return within(one.getClass().getSimpleName(), compare(root, one, other));
    }

    /** Paths are built on the way back, so that equal parts cost no text. */
    private static @Nullable Difference within(String step, @Nullable Difference inner) {
        return inner == null
                ? null
                : new Difference(step + inner.path(), inner.value(), inner.otherValue());
    }

    private static @Nullable Difference compare(
            Shape shape, @Nullable Object one, @Nullable Object other) {
        if (one == null || other == null) {
            return one == null && other == null ? null : both(shape, one, other);
        }
        return switch (shape) {
            case RecordShape record -> ofRecords(record, one, other);
            case SealedShape sealed -> {
                SealedShape.Subtype subtype = sealed.subtypeOf(one);
                yield subtype.equals(sealed.subtypeOf(other))
                        ? compare(subtype.shape(), one, other)
                        : both(shape, one, other);
            }
            case OptionalShape optional ->
                    compare(
                            optional.content(),
                            ((Optional<?>) one).orElse(null),
                            ((Optional<?>) other).orElse(null));
            case SequenceShape sequence ->
                    inOrder(sequence.elements(), (Collection<?>) one, (Collection<?>) other);
            case KeyedShape keyed -> ofKeyed(keyed, one, other);
            case ScalarShape<?> scalar -> {
                boolean equal =
                        one instanceof byte[]
                                ? shape.compare(one, other) == 0
                                : scalar.text(one).equals(scalar.text(other));
                yield equal ? null : both(shape, one, other);
            }
        };
    }

    private static @Nullable Difference ofRecords(RecordShape shape, Object one, Object other) {
        for (RecordShape.Component part : shape.components()) {
            Difference found = compare(part.shape(), part.of(one), part.of(other));
            if (found != null) {
                return within("." + part.field().getName(), found);
            }
        }
        return null;
    }

    private static @Nullable Difference inOrder(
            Shape elements, Collection<?> one, Collection<?> other) {
        Iterator<?> first = one.iterator();
        Iterator<?> second = other.iterator();
        for (int i = 0; first.hasNext() || second.hasNext(); i++) {
            Difference found =
                    first.hasNext() && second.hasNext()
                            ? compare(elements, first.next(), second.next())
                            : new Difference("", next(elements, first), next(elements, second));
            if (found != null) {
                return within("[" + i + "]", found);
            }
        }
        return null;
    }

    private static String next(Shape shape, Iterator<?> values) {
        return values.hasNext() ? text(shape, values.next()) : ABSENT;
    }

    private static @Nullable Difference ofKeyed(KeyedShape shape, Object one, Object other) {
        List<Item> first = sorted(shape, one);
        List<Item> second = sorted(shape, other);
        Shape keys = shape.keys();
        Shape values = shape.values();
        for (int i = 0; i < Math.max(first.size(), second.size()); i++) {
            int order =
                    i == first.size()
                            ? 1
                            : i == second.size()
                                    ? -1
                                    : keys.compare(first.get(i).key, second.get(i).key);
            Item item = (order <= 0 ? first : second).get(i);
            Difference found;
            if (order != 0) {
                String present = text(values == null ? keys : values, item.value);
                found =
                        new Difference(
                                "", order < 0 ? present : ABSENT, order < 0 ? ABSENT : present);
            } else {
                found = compare(keys, item.key, second.get(i).key);
                if (found == null && values != null) {
                    found = compare(values, item.value, second.get(i).value);
                }
            }
            if (found != null) {
                return within("[" + text(keys, item.key) + "]", found);
            }
        }
        return shape.declared() == Order.INSERTION
                ? within(
                        values == null ? "" : ".keySet()",
                        inOrder(keys, keysOf(one), keysOf(other)))
                : null;
    }

    /** An entry of a map, or an element of a set as both key and value. */
    private record Item(@Nullable Object key, @Nullable Object value) {}

    private static List<Item> sorted(KeyedShape shape, Object collection) {
        List<Item> items = new ArrayList<>();
        if (collection instanceof Map<?, ?> map) {
            map.forEach((key, value) -> items.add(new Item(key, value)));
        } else {
            keysOf(collection).forEach(key -> items.add(new Item(key, key)));
        }
        items.sort((a, b) -> shape.keys().compare(a.key, b.key));
        return items;
    }

    private static Set<?> keysOf(Object collection) {
        return collection instanceof Map<?, ?> map ? map.keySet() : (Set<?>) collection;
    }

    private static Difference both(Shape shape, @Nullable Object one, @Nullable Object other) {
        return new Difference("", text(shape, one), text(shape, other));
    }

    /** Returns the start of a value's JSON. */
    private static String text(Shape shape, @Nullable Object value) {
        StringBuilder text = new StringBuilder();
        Writer start =
                new Writer() {
                    @Override
                    public void write(char[] chars, int from, int count) throws IOException {
                        text.append(chars, from, count);
                        if (text.length() > MAX_TEXT_LENGTH) {
                            throw new IOException("the rest is not needed");
                        }
                    }

                    @Override
                    public void flush() {}

                    @Override
                    public void close() {}
                };
        try (JsonGenerator out = JSON.createGenerator(start)) {
            shape.write(value, out, Purpose.STATE);
        } catch (IOException e) {
            return text.substring(0, Math.min(text.length(), MAX_TEXT_LENGTH)) + "...";
        }
        return text.toString();
    }
}
