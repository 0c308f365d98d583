package dev.lockstep.raft.jackson;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The JSON that a shape accepts, in stored names alone, so that another release can read it.
 *
 * <p>The text is {@code ["json/1", node...]}, with the root first. A node is its kind and its
 * members: {@code ["record", "amount", 2, 1, "item", 3, 0]}. A member is a stored name or an alias,
 * the index of its node, and for a record either the number of a required component, which its
 * aliases share, or 0. A negative number also allows null, as does -1 for the items of a
 * collection. The kind of a built-in value is its simple class name.
 */
record SchemaGraph(List<Node> nodes) {
    static final String RECORD = "record";
    static final String SEALED = "sealed";
    static final String ENUM = "enum";
    static final String ARRAY = "array";
    static final String MAP = "map";

    /** A value type of the application, whose parser another release cannot run. */
    static final String TEXT = "text";

    static final String KEY = "k";
    static final String VALUE = "v";

    private static final String FORMAT = "json/1";
    private static final JsonFactory JSON = new JsonFactory();

    record Node(String kind, SortedMap<String, Member> members) {}

    record Member(int node, int required) {}

    static SchemaGraph of(Shape root) {
        Builder builder = new Builder();
        builder.indexOf(root);
        return new SchemaGraph(builder.nodes);
    }

    /** Returns a shape and all that it contains, in the order of the nodes. */
    static List<Shape> shapesIn(Shape root) {
        Builder builder = new Builder();
        builder.indexOf(root);
        return builder.indexes.entrySet().stream()
                .sorted(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .toList();
    }

    Node root() {
        return nodes.get(0);
    }

    private static final class Builder {
        final List<Node> nodes = new ArrayList<>();
        final IdentityHashMap<Shape, Integer> indexes = new IdentityHashMap<>();

        int indexOf(Shape shape) {
            if (shape instanceof OptionalShape optional) {
                return indexOf(optional.content());
            }
            Integer known = indexes.putIfAbsent(shape, nodes.size());
            if (known != null) {
                return known;
            }
            int index = nodes.size();
            SortedMap<String, Member> members = new TreeMap<>();
            nodes.add(new Node("", members)); // a type may contain itself
            nodes.set(index, new Node(describe(shape, members), members));
            return index;
        }

        /** Adds the members of a shape, and returns its kind. */
        private String describe(Shape shape, Map<String, Member> members) {
            return switch (shape) {
                case RecordShape record -> {
                    Map<Integer, Integer> numbers = new TreeMap<>();
                    for (var named : record.positions().all().entrySet()) {
                        RecordShape.Component component = record.components().get(named.getValue());
                        int required = 0;
                        if (component.isRequired()) {
                            int next = numbers.size() + 1;
                            required = numbers.computeIfAbsent(named.getValue(), position -> next);
                            required *= component.absence().allowsNull() ? -1 : 1;
                        }
                        members.put(
                                named.getKey(), new Member(indexOf(component.shape()), required));
                    }
                    yield RECORD;
                }
                case SealedShape sealed -> {
                    sealed.byName()
                            .all()
                            .forEach((name, type) -> members.put(name, member(type, false)));
                    yield SEALED;
                }
                case SequenceShape sequence -> {
                    members.put(VALUE, member(sequence.elements(), sequence.hasNullableElements()));
                    yield ARRAY;
                }
                case KeyedShape keyed -> {
                    Shape values = keyed.values();
                    members.put(
                            values == null ? VALUE : KEY,
                            member(keyed.keys(), keyed.hasNullableKeys()));
                    if (values != null) {
                        members.put(VALUE, member(values, keyed.hasNullableValues()));
                    }
                    yield values == null ? ARRAY : MAP;
                }
                case ScalarShape<?> declared -> {
                    ScalarShape<?> scalar = declared.stored();
                    StoredNames<?> constants = scalar.constants();
                    if (constants == null) {
                        yield scalar.isBuiltIn() ? scalar.type().getSimpleName() : TEXT;
                    }
                    constants.all().keySet().forEach(name -> members.put(name, new Member(0, 0)));
                    yield ENUM;
                }
                case OptionalShape _ -> "any";
            };
        }

        private Member member(Shape shape, boolean nullable) {
            return new Member(indexOf(shape), nullable ? -1 : 0);
        }
    }

    String text() {
        StringWriter text = new StringWriter();
        try (JsonGenerator out = JSON.createGenerator(text)) {
            out.writeStartArray();
            out.writeString(FORMAT);
            for (Node node : nodes) {
                out.writeStartArray();
                out.writeString(node.kind());
                for (var member : node.members().entrySet()) {
                    out.writeString(member.getKey());
                    out.writeNumber(member.getValue().node());
                    out.writeNumber(member.getValue().required());
                }
                out.writeEndArray();
            }
            out.writeEndArray();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    /** Reads the result of {@link #text}, or returns null for anything else. */
    static @Nullable SchemaGraph parse(String text) {
        List<Node> nodes = new ArrayList<>();
        try (JsonParser in = JSON.createParser(text)) {
            if (in.nextToken() != JsonToken.START_ARRAY || !FORMAT.equals(in.nextTextValue())) {
                return null;
            }
            while (in.nextToken() == JsonToken.START_ARRAY) {
                Node node = new Node(String.valueOf(in.nextTextValue()), new TreeMap<>());
                for (String name = in.nextTextValue(); name != null; name = in.nextTextValue()) {
                    node.members().put(name, new Member(in.nextIntValue(-1), in.nextIntValue(0)));
                }
                nodes.add(node);
            }
        } catch (IOException e) {
            return null;
        }
        boolean linked =
                nodes.stream()
                        .flatMap(node -> node.members().values().stream())
                        .allMatch(member -> member.node() >= 0 && member.node() < nodes.size());
        return linked && !nodes.isEmpty() ? new SchemaGraph(nodes) : null;
    }
}
