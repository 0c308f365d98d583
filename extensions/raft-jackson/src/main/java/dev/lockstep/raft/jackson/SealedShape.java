package dev.lockstep.raft.jackson;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** One of a closed set of records and enums, as {@code {"StoredName":value}}. */
final class SealedShape extends Shape {
    private final Class<?> type;
    private final StoredNames<Shape> byName;
    private final Map<Class<?>, Subtype> byClass = new HashMap<>();

    record Subtype(String name, Shape shape) {}

    SealedShape(Class<?> type) {
        this.type = type;
        this.byName = new StoredNames<>("type", type);
    }

    /** Adds a record or an enum, or all that a sealed type permits at any depth. */
    void add(DeclaredType declared, Shapes shapes) {
        Class<?> subtype = (Class<?>) declared.raw();
        Shapes.refuseClassNames(subtype, type.getName());
        List<Class<?>> permitted = Shapes.subtypesOf(subtype);
        for (Class<?> each : permitted) {
            add(declared.subtype(each), shapes);
        }
        if (permitted.isEmpty() && !byClass.containsKey(subtype)) {
            Shape shape = shapes.of(declared, type.getName());
            byClass.put(subtype, new Subtype(byName.add(subtype, shape), shape));
        }
    }

    StoredNames<Shape> names() {
        return byName;
    }

    StoredNames<Shape> byName() {
        return byName;
    }

    Map<Class<?>, Subtype> subtypes() {
        return byClass;
    }

    Subtype subtypeOf(Object value) {
        Subtype subtype =
                byClass.get(
                        value instanceof Enum<?> e
                                ? e.getDeclaringClass()
                                : value instanceof StandIns.OfRecord record
                                        ? record.type()
                                        : value.getClass());
        if (subtype == null) {
            throw new IllegalArgumentException(
                    value.getClass().getName() + " is not a " + type.getName());
        }
        return subtype;
    }

    @Override
    void writeValue(Object value, JsonGenerator out, Purpose purpose) throws IOException {
        Subtype subtype = subtypeOf(value);
        out.writeStartObject();
        out.writeFieldName(subtype.name());
        subtype.shape().writeValue(value, out, purpose);
        out.writeEndObject();
    }

    @Override
    Object readValue(JsonParser in, Purpose purpose) throws IOException {
        expect(in, JsonToken.START_OBJECT);
        expectNext(in, JsonToken.FIELD_NAME);
        Shape shape = byName.get(in.currentName());
        in.nextToken();
        Object value = shape.readValue(in, purpose);
        expectNext(in, JsonToken.END_OBJECT);
        return value;
    }

    @Override
    Object copyValue(Object value, boolean initial) {
        return subtypeOf(value).shape().copyValue(value, initial);
    }

    @Override
    int compareValues(Object a, Object b) {
        Subtype first = subtypeOf(a);
        int order = first.name().compareTo(subtypeOf(b).name());
        return order != 0 ? order : first.shape().compareValues(a, b);
    }
}
