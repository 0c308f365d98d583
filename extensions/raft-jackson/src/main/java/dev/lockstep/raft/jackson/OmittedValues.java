package dev.lockstep.raft.jackson;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import dev.lockstep.raft.jackson.RecordShape.Component;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds what a component reads as when stored data omits it. Its type gives the value, but the
 * record's constructor may refuse or replace that, so the constructor is called with examples. Only
 * upgrade tests reach this class.
 */
final class OmittedValues {
    static final String REQUIRED = "required";
    static final String REFUSED = "refused by the constructor";
    static final String DEFAULT = "its default, ";
    static final String REPLACED = "replaced by the constructor";

    /** Ends the examples of recursive types. */
    private static final int MAX_DEPTH = 4;

    /** Every built-in scalar parses one of these. */
    private static final List<String> TEXTS =
            List.of(
                    "1",
                    "AQ==",
                    "0-0-0-0-1",
                    "EUR",
                    "Z",
                    "PT1S",
                    "12:00",
                    "2000-01",
                    "2000-01-01",
                    "2000-01-01T12:00",
                    "2000-01-01T12:00:00Z");

    private OmittedValues() {}

    /** Returns one of the constants, or a word for the value, such as "zero". */
    static String of(RecordShape record, Component component) {
        if (component.absence().meaning() == Absence.Meaning.DEFAULT) {
            String prefix = component.absence().omitted() ? "the default " : DEFAULT;
            return component.isRequired() ? REQUIRED : prefix + jsonOfDefault(component);
        }
        Object empty = emptyOf(component);
        if (empty == null && !component.nullable()) {
            return REQUIRED;
        }
        int position = record.components().indexOf(component);
        String outcome = nameOf(empty);
        // One component may depend on another, so a value that is kept once counts as kept.
        for (boolean othersEmpty : new boolean[] {false, true}) {
            @Nullable Object[] values = arguments(record, othersEmpty, 0);
            if (values == null) {
                return nameOf(empty);
            }
            values[position] = example(component.shape(), 0);
            boolean acceptsExample = values[position] != null && create(record, values) != null;
            values[position] = emptyOf(component);
            Object created = create(record, values);
            if (created != null && isEmpty(component, component.of(created))) {
                return nameOf(empty);
            }
            if (created != null) {
                outcome = REPLACED;
            } else if (acceptsExample && !outcome.equals(REPLACED)) {
                outcome = REFUSED;
            }
        }
        return outcome;
    }

    /** Returns whether a release with this result of {@link #of} can leave the component out. */
    static boolean canBeOmitted(String omitted) {
        return !List.of(REQUIRED, REFUSED, REPLACED).contains(omitted)
                && !omitted.startsWith(DEFAULT);
    }

    private static String jsonOfDefault(Component component) {
        StringWriter json = new StringWriter();
        try (JsonGenerator out = new JsonFactory().createGenerator(json)) {
            component.shape().write(component.whenAbsent(null), out, Purpose.RESULT);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return json.toString();
    }

    private static @Nullable Object emptyOf(Component component) {
        return component.whenAbsent(null);
    }

    private static boolean isEmpty(Component component, @Nullable Object value) {
        return component.nullable()
                ? value == null
                : value != null && component.shape().isEmpty(value, Purpose.RESULT);
    }

    private static String nameOf(@Nullable Object empty) {
        if (empty == null || empty instanceof Optional<?>) {
            return "absent";
        }
        if (empty instanceof Boolean) {
            return "false";
        }
        if (empty instanceof Character) {
            return "the character zero";
        }
        return empty instanceof Number ? "zero" : "empty";
    }

    private static @Nullable Object create(RecordShape record, @Nullable Object[] values) {
        try {
            return record.create(values);
        } catch (IllegalArgumentException | AssertionError refused) {
            return null;
        }
    }

    /** Returns null if a required component has no example. */
    private static @Nullable Object @Nullable [] arguments(
            RecordShape record, boolean empty, int depth) {
        @Nullable Object[] values = new Object[record.components().size()];
        for (int i = 0; i < values.length; i++) {
            Component component = record.components().get(i);
            boolean required = component.isRequired();
            Object example = empty && !required ? null : example(component.shape(), depth);
            if (example == null && required) {
                return null;
            }
            values[i] = example == null ? emptyOf(component) : example;
        }
        return values;
    }

    /** Returns a value that is not empty, or null if none was found. */
    private static @Nullable Object example(Shape shape, int depth) {
        if (shape instanceof ScalarShape<?> scalar) {
            return exampleOf(scalar);
        }
        if (shape instanceof OptionalShape optional) {
            Object content = example(optional.content(), depth);
            return content == null ? null : Optional.of(content);
        }
        if (depth == MAX_DEPTH) {
            return null;
        }
        if (shape instanceof RecordShape record) {
            for (boolean empty : new boolean[] {true, false}) {
                @Nullable Object[] values = arguments(record, empty, depth + 1);
                Object created = values == null ? null : create(record, values);
                if (created != null) {
                    return created;
                }
            }
            return null;
        }
        if (shape instanceof SealedShape sealed) {
            return sealed.subtypes().values().stream()
                    .sorted(Comparator.comparing(SealedShape.Subtype::name))
                    .map(subtype -> example(subtype.shape(), depth + 1))
                    .filter(Objects::nonNull)
                    .findFirst()
                    .orElse(null);
        }
        return collectionOf(shape, depth);
    }

    @SuppressWarnings("unchecked") // an empty collection accepts the values of its content's shapes
    private static @Nullable Object collectionOf(Shape shape, int depth) {
        List<Object> content = new ArrayList<>();
        for (Shape part : Outline.contentOf(shape)) {
            Object example = example(part, depth + 1);
            if (example == null) {
                return null;
            }
            content.add(example);
        }
        Object collection = shape.empty();
        if (collection instanceof Map<?, ?> map) {
            ((Map<Object, Object>) map).put(content.get(0), content.get(1));
        } else if (collection instanceof Collection<?> elements) {
            ((Collection<Object>) elements).add(content.get(0));
        }
        return collection;
    }

    private static @Nullable Object exampleOf(ScalarShape<?> scalar) {
        if (scalar.type() == Boolean.class) {
            return true;
        }
        Object[] constants = scalar.type().getEnumConstants();
        if (constants != null) {
            return constants.length == 0 ? null : constants[0];
        }
        return TEXTS.stream()
                .map(scalar::parseOrNull)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }
}
