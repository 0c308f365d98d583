package dev.lockstep.examples.bank;

import static java.util.Objects.requireNonNull;

import com.google.gson.Gson;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import java.util.HashMap;
import java.util.Map;

/** Encodes records as JSON. Decoding runs their constructors, and thereby their checks. */
final class Json {
    static final Gson GSON = new Gson();

    private Json() {}

    static <T> Codec<T> recordCodec(Class<T> type) {
        return Codec.of(
                value -> Payload.of(GSON.toJson(value)),
                payload -> GSON.fromJson(payload.asString(), type));
    }

    /** Returns a codec for a sealed interface, in the form {@code Open {"account":...}}. */
    static <T> Codec<T> codec(Class<T> family) {
        Map<String, Class<?>> types = new HashMap<>();
        for (Class<?> type : family.getPermittedSubclasses()) {
            types.put(type.getSimpleName(), type);
        }
        return Codec.of(
                value -> Payload.of(value.getClass().getSimpleName() + " " + GSON.toJson(value)),
                payload -> {
                    String[] parts = payload.asString().split(" ", 2);
                    Class<?> type = types.get(parts[0]);
                    if (type == null || parts.length < 2) {
                        throw new IllegalArgumentException(
                                "expected one of " + types.keySet() + ", then JSON");
                    }
                    return family.cast(requireNonNull(GSON.fromJson(parts[1], type), "JSON value"));
                });
    }
}
