package dev.lockstep.raft.jackson;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import dev.lockstep.raft.jackson.SchemaGraph.Member;
import dev.lockstep.raft.jackson.SchemaGraph.Node;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.request.UntrustedInput;
import dev.lockstep.raft.spi.CommandSchema;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Checks the JSON of commands against the {@link SchemaGraph} of another release. */
final class JsonCommandSchema implements CommandSchema {
    private static final int MAX_QUOTED_CHARS = 100;

    private final SchemaGraph own;
    private final String description;
    private final JsonFactory factory;
    private final long codeHash;
    private final Consumer<Payload> decoder;

    JsonCommandSchema(Shape root, JsonFactory factory, Consumer<Payload> decoder) {
        this.codeHash = CodeHash.of(SchemaGraph.shapesIn(root));
        this.decoder = decoder;
        this.own = SchemaGraph.of(root);
        this.description = own.text();
        this.factory = factory;
    }

    @Override
    public String description() {
        return description;
    }

    @Override
    public long codeHash() {
        return codeHash;
    }

    @Override
    public void decode(Payload command) {
        UntrustedInput.validate(() -> decoder.accept(command));
    }

    @Override
    public @Nullable Check checkFor(String other) {
        SchemaGraph graph = SchemaGraph.parse(other);
        return graph == null
                ? null
                : command ->
                        UntrustedInput.<@Nullable String>decode(
                                () -> unsupportedPart(graph, command));
    }

    /** Releases share a command type, because each must decode the log of its predecessor. */
    @Override
    public boolean isRelated(String other) {
        SchemaGraph graph = SchemaGraph.parse(other);
        if (graph == null) {
            return false;
        }
        Set<String> theirs = graph.root().members().keySet();
        Set<String> ours = own.root().members().keySet();
        return (theirs.isEmpty() && ours.isEmpty()) || !Collections.disjoint(theirs, ours);
    }

    private @Nullable String unsupportedPart(SchemaGraph graph, Payload command) {
        try (JsonParser in = factory.createParser(command.toByteArray())) {
            in.nextToken();
            String part = check(graph, graph.root(), in);
            if (part == null) {
                return null;
            }
            String path = in.getParsingContext().pathAsPointer().toString();
            return path.isEmpty() ? part : part + " at " + shortened(path);
        } catch (JsonProcessingException e) {
            return "the command's format, which is not JSON";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Checks the value at the current token, and stops on its last token or at the problem. */
    private static @Nullable String check(SchemaGraph graph, Node node, JsonParser in)
            throws IOException {
        JsonToken token = in.currentToken();
        return switch (node.kind()) {
            case SchemaGraph.RECORD, SchemaGraph.SEALED ->
                    token == JsonToken.START_OBJECT ? checkObject(graph, node, in) : value(node);
            case SchemaGraph.ARRAY, SchemaGraph.MAP ->
                    token == JsonToken.START_ARRAY ? checkArray(graph, node, in) : value(node);
            case SchemaGraph.TEXT -> token == JsonToken.VALUE_STRING ? null : value(node);
            case SchemaGraph.ENUM -> {
                if (token != JsonToken.VALUE_STRING) {
                    yield value(node);
                }
                yield node.members().containsKey(in.getText())
                        ? null
                        : named("constant", in.getText());
            }
            default -> checkBuiltIn(node, in);
        };
    }

    private static @Nullable String checkObject(SchemaGraph graph, Node node, JsonParser in)
            throws IOException {
        boolean isRecord = node.kind().equals(SchemaGraph.RECORD);
        Set<Integer> present = new HashSet<>();
        while (in.nextToken() == JsonToken.FIELD_NAME) {
            Member member = node.members().get(in.currentName());
            if (member == null) {
                return named(isRecord ? "component" : "type", in.currentName());
            }
            present.add(member.required());
            if (in.nextToken() != JsonToken.VALUE_NULL || member.required() > 0) {
                String part = check(graph, graph.nodes().get(member.node()), in);
                if (part != null) {
                    return part;
                }
            }
        }
        for (var member : node.members().entrySet()) {
            int required = member.getValue().required();
            if (required != 0 && !present.contains(required)) {
                return named("absence of the component", member.getKey());
            }
        }
        return null;
    }

    private static @Nullable String checkArray(SchemaGraph graph, Node node, JsonParser in)
            throws IOException {
        boolean isMap = node.kind().equals(SchemaGraph.MAP);
        String part = null;
        while (part == null && in.nextToken() != JsonToken.END_ARRAY) {
            part =
                    isMap
                            ? checkEntry(graph, node, in)
                            : checkItem(graph, node, SchemaGraph.VALUE, in);
        }
        return part;
    }

    private static @Nullable String checkEntry(SchemaGraph graph, Node map, JsonParser in)
            throws IOException {
        if (in.currentToken() != JsonToken.START_ARRAY) {
            return value(map);
        }
        for (String item : map.members().keySet()) { // the key, and then the value
            in.nextToken();
            String part = checkItem(graph, map, item, in);
            if (part != null) {
                return part;
            }
        }
        return in.nextToken() == JsonToken.END_ARRAY ? null : value(map);
    }

    private static @Nullable String checkItem(
            SchemaGraph graph, Node collection, String item, JsonParser in) throws IOException {
        Member member = Objects.requireNonNull(collection.members().get(item));
        if (member.required() < 0 && in.currentToken() == JsonToken.VALUE_NULL) {
            return null;
        }
        return check(graph, graph.nodes().get(member.node()), in);
    }

    private static @Nullable String checkBuiltIn(Node node, JsonParser in) throws IOException {
        Shape shape = ScalarShape.builtInNamed(node.kind());
        if (shape == null) {
            in.skipChildren(); // a kind of a later version
            return null;
        }
        try {
            Object unused = shape.readValue(in, Purpose.REQUEST);
            return null;
        } catch (RuntimeException e) {
            return value(node);
        }
    }

    /** Leaves out the value itself, which may be confidential. */
    private static String value(Node expected) {
        return "a value that does not fit the type " + expected.kind();
    }

    private static String named(String kind, String name) {
        return "the " + kind + " \"" + shortened(name) + "\"";
    }

    private static String shortened(String text) {
        return text.length() > MAX_QUOTED_CHARS
                ? text.substring(0, MAX_QUOTED_CHARS) + "..."
                : text;
    }
}
