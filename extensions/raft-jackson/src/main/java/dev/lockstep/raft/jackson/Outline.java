package dev.lockstep.raft.jackson;

import dev.lockstep.raft.model.Payload;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The types that a release stores, as a graph that {@link FormatChanges} compares with a later
 * release's. Recordings hold its JSON, so these records may only gain optional components. The
 * testkit's {@code ResultTypes} reads that JSON too.
 *
 * @param roots the position in {@code nodes} of each whole document, by its name
 */
record Outline(Map<String, Integer> roots, List<Node> nodes) {
    private static final JsonFormat<Outline> FORMAT =
            new JsonFormat<>(Outline.class, Purpose.EVENT);

    static final String RECORD = "record";
    static final String SEALED = "sealed interface";
    static final String ENUM = "enum";
    static final String LIST = "list";
    static final String SET = "set";
    static final String MAP = "map";
    static final String VALUE_TYPE = "value type";

    /** A type, whose kind is one of the constants above or the simple name of a scalar. */
    record Node(String kind, List<Member> members) {}

    /**
     * A component, subtype or constant under its stored name, or the content of a collection.
     *
     * @param node the position of its type
     * @param omitted the result of {@link OmittedValues#of} for a component, and otherwise empty
     */
    record Member(String name, int node, String omitted) {}

    static String describe(Map<String, Shape> documents) {
        Outline outline = new Outline(new TreeMap<>(), new ArrayList<>());
        IdentityHashMap<Shape, Integer> positions = new IdentityHashMap<>();
        new TreeMap<>(documents)
                .forEach((name, shape) -> outline.roots.put(name, outline.add(shape, positions)));
        return FORMAT.encode(outline).asString();
    }

    static Outline parse(String description) {
        return FORMAT.decodeStrictly(Payload.of(description));
    }

    /** Returns the shape of what is written: an {@code Optional} adds nothing to its content. */
    static Shape stored(Shape shape) {
        return shape instanceof OptionalShape optional ? optional.content() : shape;
    }

    static String kindOf(Shape shape) {
        return switch (shape) {
            case ScalarShape<?> declared -> {
                ScalarShape<?> scalar = declared.stored();
                if (scalar.isValueType()) {
                    yield VALUE_TYPE;
                }
                yield scalar.type().isEnum() ? ENUM : scalar.type().getSimpleName();
            }
            case KeyedShape keyed -> keyed.values() == null ? SET : MAP;
            case SequenceShape _ -> LIST;
            case SealedShape _ -> SEALED;
            case RecordShape _, OptionalShape _ -> RECORD;
        };
    }

    /** Returns the elements of a list or set, or the keys and values of a map. */
    static List<Shape> contentOf(Shape shape) {
        if (shape instanceof KeyedShape keyed) {
            Shape values = keyed.values();
            return values == null ? List.of(keyed.keys()) : List.of(keyed.keys(), values);
        }
        return shape instanceof SequenceShape sequence ? List.of(sequence.elements()) : List.of();
    }

    private int add(Shape shape, IdentityHashMap<Shape, Integer> positions) {
        Integer known = positions.putIfAbsent(shape, nodes.size());
        if (known != null) {
            return known;
        }
        int position = nodes.size();
        List<Member> members = new ArrayList<>();
        nodes.add(new Node(kindOf(shape), members));
        if (shape instanceof RecordShape record) {
            for (RecordShape.Component component : record.components()) {
                members.add(
                        new Member(
                                component.name(),
                                add(stored(component.shape()), positions),
                                OmittedValues.of(record, component)));
            }
        } else if (shape instanceof SealedShape sealed) {
            Map<String, Shape> subtypes = new TreeMap<>();
            sealed.subtypes().values().forEach(type -> subtypes.put(type.name(), type.shape()));
            subtypes.forEach(
                    (name, type) -> members.add(new Member(name, add(type, positions), "")));
        } else if (shape instanceof ScalarShape<?> scalar && kindOf(shape).equals(ENUM)) {
            for (Object constant : scalar.stored().type().getEnumConstants()) {
                members.add(new Member(scalar.stored().text(constant), position, ""));
            }
        }
        contentOf(shape)
                .forEach(content -> members.add(new Member("", add(content, positions), "")));
        return position;
    }
}
