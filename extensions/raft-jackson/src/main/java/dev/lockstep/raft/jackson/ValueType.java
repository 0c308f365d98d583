package dev.lockstep.raft.jackson;

import java.lang.reflect.Modifier;
import java.util.BitSet;
import java.util.Calendar;
import java.util.Collection;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Stores an immutable class as a JSON string. The class needs no annotation, so it can come from
 * another library. Pass value types to {@link JsonCodecs}; a {@link JsonStateMachine} uses those of
 * its codecs for the state too.
 *
 * <pre>{@code
 * ValueType<Period> period = ValueType.of(Period.class, Period::toString, Period::parse);
 * Codecs<Change, Query, Result> codecs = JsonCodecs.of(Change.class, Query.class, Result.class, period);
 * }</pre>
 *
 * <p>Equal values must have the same text, in every process and release. A plain {@code Set} or
 * {@code Map} orders its keys by that text. Encoding a command, a query or the state fails if the
 * text does not parse to an equal value. This class is immutable.
 *
 * @param <T> the class, as components declare it
 */
public final class ValueType<T> {
    private final Class<T> type;
    private final Shape shape;

    private ValueType(Class<T> type, Shape shape) {
        this.type = type;
        this.shape = shape;
    }

    /**
     * Creates a value type. It replaces the form that the class would otherwise have.
     *
     * @param type an immutable class that implements {@code equals}
     * @param format returns the text of a value; it must be thread-safe and deterministic
     * @param parse returns the value of a text, or throws if the text is invalid; it must be
     *     thread-safe and deterministic
     * @throws IllegalArgumentException if the class lacks {@code equals} or is known to be mutable
     */
    public static <T> ValueType<T> of(
            Class<T> type, Function<T, String> format, Function<String, T> parse) {
        Objects.requireNonNull(format, "format");
        Objects.requireNonNull(parse, "parse");
        if (type.isPrimitive() || type.isArray() || isMutableJdkType(type)) {
            throw new IllegalArgumentException(
                    type.getTypeName()
                            + " cannot be a value type: it must be an immutable class, because"
                            + " snapshots share values with the running state");
        }
        if (comparesByIdentity(type)) {
            throw new IllegalArgumentException(
                    type.getName()
                            + " cannot be a value type: it does not implement equals, so a restored"
                            + " value would differ from the original. Wrap it in a class that does");
        }
        return new ValueType<>(
                type,
                ScalarShape.ofText(
                        type,
                        text -> Objects.requireNonNull(parse.apply(text), "parse returned null"),
                        value ->
                                Objects.requireNonNull(
                                        format.apply(value), "format returned null")));
    }

    private static boolean isMutableJdkType(Class<?> type) {
        return type.getName().startsWith("java.")
                && Stream.of(Date.class, Calendar.class, BitSet.class, Collection.class, Map.class)
                        .anyMatch(mutable -> mutable.isAssignableFrom(type));
    }

    private static boolean comparesByIdentity(Class<?> type) {
        try {
            return !Modifier.isAbstract(type.getModifiers())
                    && type.getMethod("equals", Object.class).getDeclaringClass() == Object.class;
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
        }
    }

    static Map<Class<?>, Shape> shapesOf(List<ValueType<?>> valueTypes) {
        Map<Class<?>, Shape> shapes = new HashMap<>();
        for (ValueType<?> valueType : valueTypes) {
            Shape other = shapes.put(valueType.type, valueType.shape);
            if (other != null && !other.equals(valueType.shape)) {
                throw new IllegalArgumentException(
                        valueType.type.getName() + " has two value types. Pass only one of them");
            }
        }
        return shapes;
    }
}
