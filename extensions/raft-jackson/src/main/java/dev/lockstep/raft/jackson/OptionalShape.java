package dev.lockstep.raft.jackson;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import java.io.IOException;
import java.util.Optional;

/** An {@code Optional} record component, as its content. An empty one is not stored. */
final class OptionalShape extends Shape {
    private final Shape content;

    OptionalShape(Shape content) {
        this.content = content;
    }

    Shape content() {
        return content;
    }

    @Override
    void writeValue(Object value, JsonGenerator out, Purpose purpose) throws IOException {
        content.writeValue(((Optional<?>) value).orElseThrow(), out, purpose);
    }

    @Override
    Object readValue(JsonParser in, Purpose purpose) throws IOException {
        return Optional.of(content.readValue(in, purpose));
    }

    @Override
    Object copyValue(Object value, boolean initial) {
        return ((Optional<?>) value).map(present -> content.copyValue(present, initial));
    }

    @Override
    int compareValues(Object a, Object b) {
        return content.compare(((Optional<?>) a).orElse(null), ((Optional<?>) b).orElse(null));
    }

    @Override
    Object empty() {
        return Optional.empty();
    }

    @Override
    boolean isEmpty(Object value, Purpose purpose) {
        return ((Optional<?>) value).isEmpty();
    }
}
