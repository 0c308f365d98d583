package dev.lockstep.raft.jackson;

import dev.lockstep.raft.jackson.KotlinDefaults.Default;
import java.lang.reflect.Field;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What it means that a document lacks a component, and whether the writer may leave it out.
 *
 * <p>A component without a default is omitted when it is zero, empty or null. A document that lacks
 * such a component thus does not show whether it was zero or did not exist yet. That is harmless
 * unless Kotlin gives it another default. It is then always written, and its absence is an error,
 * because either reading could be wrong. That includes results, whose zeros release 0.10 omitted.
 *
 * @param value the value of {@link Meaning#DEFAULT}
 * @param omitted whether the value that absence means is left out
 * @param allowsNull whether the value may be null, even in a request
 */
record Absence(Meaning meaning, @Nullable Object value, boolean omitted, boolean allowsNull) {
    enum Meaning {
        /** The shape's empty value. The component is required if there is none. */
        EMPTY,
        NULL,
        /** A constant default. A writer omits that of {@link DefaultsTo}, but not a Kotlin one. */
        DEFAULT,
        /** An error: a writer may have omitted an empty value, but the default is another. */
        AMBIGUOUS
    }

    static Absence of(Structure.Part part, Shape shape, Purpose purpose, String place) {
        boolean annotated = isAnnotatedNullable(part.field());
        boolean allowsNull = annotated || part.type().nullable();
        Default initializer = part.initializer();
        DefaultsTo constant = part.field().getAnnotation(DefaultsTo.class);
        if (constant != null) {
            return ofConstant(constant.value(), shape, allowsNull || initializer != null, place);
        }
        if (shape instanceof OptionalShape) {
            if (allowsNull) {
                throw refused(
                        place,
                        "null and an empty Optional would be stored alike. Remove "
                                + (annotated ? "@Nullable" : "the Optional"));
            } else if (initializer != null && !isEmpty(initializer, shape)) {
                throw refused(place, "an Optional must be empty by default. Use a nullable type");
            }
        }
        // The shape of a key may be incomplete, so this must not create an empty set or map.
        boolean hasEmpty = shape instanceof KeyedShape || shape.empty() != null;
        // Release 0.10 did not see Kotlin's question marks. It omitted an empty "List<T>?", and it
        // stored the null of a "String?" in a state, result or event, whose bytes must not change.
        boolean meansNull = annotated || (allowsNull && !hasEmpty);
        // An event is compared between releases, so a new property must not change its bytes.
        boolean omitsNull =
                annotated
                        || purpose == Purpose.REQUEST
                        || (purpose == Purpose.EVENT
                                && !part.field().getDeclaringClass().isRecord());
        if (initializer == null
                || (meansNull
                        ? initializer.constant() && initializer.value() == null
                        : isEmpty(initializer, shape))) {
            return meansNull
                    ? new Absence(Meaning.NULL, null, omitsNull, true)
                    : new Absence(Meaning.EMPTY, null, true, allowsNull);
        }
        if (!hasEmpty && !meansNull) {
            Object value = initializer.value();
            // The compiler passes the default of some value classes boxed.
            boolean usable = value != null && part.field().getType().isInstance(value);
            return new Absence(Meaning.DEFAULT, usable ? value : null, false, false);
        }
        if (part.field().getDeclaringClass().isRecord() && (hasEmpty || annotated)) {
            throw refused(
                    place,
                    "release 0.10 omitted zero, false and empty values of a @JvmRecord class, so"
                            + " data without this property may mean either such a value or its"
                            + " default, which is not known to be empty. "
                            + ambiguityRemedy()
                            + ". If no data has been stored yet, remove @JvmRecord instead");
        }
        return new Absence(Meaning.AMBIGUOUS, null, false, allowsNull);
    }

    private static Absence ofConstant(
            String text, Shape shape, boolean hasOtherDefault, String place) {
        if (shape instanceof ScalarShape<?> primitive
                && !hasOtherDefault
                && shape.empty() != null
                && shape.empty().equals(primitive.parseOrNull(text))) {
            return new Absence(Meaning.EMPTY, null, true, false); // lets a result lack it
        }
        if (!(shape instanceof ScalarShape<?> scalar) || shape.empty() != null || hasOtherDefault) {
            throw refused(
                    place,
                    "@DefaultsTo needs a single value without another default, such as a String, an"
                            + " enum or an Integer. Data that lacks a primitive, a collection, an"
                            + " Optional or a nullable component already means zero, empty or null");
        }
        Object value = scalar.parseOrNull(text);
        if (value == null) {
            throw refused(
                    place,
                    "@DefaultsTo(\""
                            + text
                            + "\") is no value of "
                            + scalar.type().getName()
                            + ". Write it as it is stored");
        }
        return new Absence(Meaning.DEFAULT, value, true, false);
    }

    /** Returns the advice for a document that lacks a required component of a class. */
    String remedy(Class<?> owner) {
        if (meaning == Meaning.AMBIGUOUS) {
            return "It was either zero, false, empty or null, or did not exist yet, so its default"
                    + " may be wrong. "
                    + ambiguityRemedy();
        }
        return (meaning == Meaning.DEFAULT
                        ? "Its default is not a constant, so it could differ between replicas. "
                        : "")
                + "If it was added after this value was written, declare it as "
                + optionalIn(owner);
    }

    static String optionalIn(Class<?> owner) {
        return KotlinClasses.isKotlin(owner)
                ? "nullable with the default null, or as a collection that is empty by default"
                : "Optional, or with @DefaultsTo";
    }

    private static String ambiguityRemedy() {
        return "If the property is not new, remove its default. If it is new, declare it like"
                + " \"val limit: Int? = null\" and use \"limit ?: 3\", or make it empty by default";
    }

    private static boolean isEmpty(Default initializer, Shape shape) {
        return switch (initializer.value()) {
            case null -> false;
            case Object value when shape instanceof ScalarShape<?> -> value.equals(shape.empty());
            case Collection<?> items when !(shape instanceof RecordShape) -> items.isEmpty();
            case Map<?, ?> entries when !(shape instanceof RecordShape) -> entries.isEmpty();
            case Optional<?> optional -> optional.isEmpty();
            default -> false;
        };
    }

    private static boolean isAnnotatedNullable(Field field) {
        return !field.getType().isPrimitive()
                && Stream.concat(
                                Stream.of(field.getAnnotations()),
                                Stream.of(field.getAnnotatedType().getAnnotations()))
                        .anyMatch(
                                annotation ->
                                        annotation
                                                .annotationType()
                                                .getSimpleName()
                                                .equals("Nullable"));
    }

    private static IllegalArgumentException refused(String place, String reason) {
        return new IllegalArgumentException("cannot store " + place + ": " + reason);
    }
}
