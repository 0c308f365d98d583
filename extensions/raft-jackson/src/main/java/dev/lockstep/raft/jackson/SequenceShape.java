package dev.lockstep.raft.jackson;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A list or a queue, as an array. */
final class SequenceShape extends Shape {
    private final Shape elements;
    private final boolean queue;
    private final boolean nullableElements;
    private final boolean readOnly;

    SequenceShape(Shape elements, DeclaredType type) {
        this.elements = elements;
        this.queue = type.raw() != List.class;
        this.nullableElements = type.arguments().getFirst().nullable();
        this.readOnly = type.readOnly();
    }

    Shape elements() {
        return elements;
    }

    boolean hasNullableElements() {
        return nullableElements;
    }

    @Override
    boolean isReadOnly() {
        return readOnly;
    }

    boolean isQueue() {
        return queue;
    }

    @Override
    void writeValue(Object value, JsonGenerator out, Purpose purpose) throws IOException {
        out.writeStartArray();
        for (Object element : inOrder(value)) {
            elements.write(element, out, purpose, nullableElements);
        }
        out.writeEndArray();
    }

    @Override
    Object readValue(JsonParser in, Purpose purpose) throws IOException {
        expect(in, JsonToken.START_ARRAY);
        Collection<@Nullable Object> sequence = empty();
        Iterator<?> initial =
                SnapshotParser.initial(in) instanceof Collection<?> counterpart
                        ? counterpart.iterator()
                        : Collections.emptyIterator();
        while (in.nextToken() != JsonToken.END_ARRAY) {
            sequence.add(
                    elements.read(
                            in,
                            allowingNull(nullableElements, in, purpose),
                            initial.hasNext() ? initial.next() : null));
        }
        return sequence;
    }

    @Override
    Object copyValue(Object value, boolean initial) {
        Collection<@Nullable Object> copy = empty();
        for (Object element : inOrder(value)) {
            copy.add(elements.copy(element, initial));
        }
        return copy;
    }

    static Collection<?> inOrder(Object value) {
        if (!(value instanceof List<?> || value instanceof Deque<?>)) {
            throw new IllegalArgumentException(
                    "cannot store the order of a "
                            + value.getClass().getName()
                            + ". Use an ArrayDeque, or a TreeSet for priorities");
        }
        return (Collection<?>) value;
    }

    @Override
    int compareValues(Object a, Object b) {
        return compareInOrder((Collection<?>) a, (Collection<?>) b, elements);
    }

    static int compareInOrder(Collection<?> a, Collection<?> b, Comparator<Object> comparator) {
        Iterator<?> first = a.iterator();
        Iterator<?> second = b.iterator();
        while (first.hasNext() && second.hasNext()) {
            int order = comparator.compare(first.next(), second.next());
            if (order != 0) {
                return order;
            }
        }
        return Integer.compare(a.size(), b.size());
    }

    @Override
    @SuppressWarnings("JdkObsolete") // unlike ArrayDeque, it has equals and accepts null
    Collection<@Nullable Object> empty() {
        return queue ? new LinkedList<>() : new ArrayList<>();
    }

    @Override
    boolean isEmpty(Object value, Purpose purpose) {
        return inOrder(value).isEmpty();
    }
}
