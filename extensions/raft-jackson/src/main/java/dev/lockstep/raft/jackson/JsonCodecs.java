package dev.lockstep.raft.jackson;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.runtime.request.UntrustedInput;
import java.util.ArrayList;
import java.util.List;

/**
 * Creates codecs that encode records as JSON, with the same bytes in every process. The
 * application's Jackson configuration has no effect on them.
 *
 * <p>A type is a record, an enum, a sealed interface of those, or a simple value such as a {@code
 * String}, a number or an {@code Instant}. Records may also hold lists, sets, maps and {@code
 * Optional}s, and any immutable class that has a {@link ValueType}. A type is stored under its
 * simple name. To rename it, keep that name in {@code JsonTypeName}; for a component or an enum
 * constant, use {@code JsonProperty}.
 *
 * <p>Kotlin's data classes, objects, value classes, sealed classes and nullable types are stored
 * too. They need the dependency {@code org.jetbrains.kotlin:kotlin-metadata-jvm}.
 *
 * <p>Decoding calls each record's canonical constructor, also when the log is replayed, so it must
 * accept forever what it once accepted. Validate commands in {@link
 * JsonStateMachine#validateProposed} instead. An unknown type, component or constant is an error,
 * except that results and {@linkplain #ofEvents events} skip unknown components. The codecs are
 * thread-safe, and report failures as {@link IllegalArgumentException}. Parse a caller's input with
 * {@link #decodeUntrusted}.
 */
public final class JsonCodecs {
    private JsonCodecs() {}

    /**
     * Creates the codecs of a state machine and its clients. Commands and queries may contain null
     * only in components annotated {@code Nullable}, and in Kotlin's nullable types. Results may
     * contain or be null.
     *
     * @throws IllegalArgumentException if a type cannot be stored, such as {@code Object} or an
     *     interface that is not sealed, or if two stored names collide
     */
    public static <C, Q, R> Codecs<C, Q, R> of(
            Class<C> commands, Class<Q> queries, Class<R> results) {
        return of(commands, queries, results, new ValueType<?>[0]);
    }

    /**
     * Creates codecs that also store the given value types. A {@link JsonStateMachine} with these
     * codecs can hold them in its state.
     *
     * @throws IllegalArgumentException if a type cannot be stored, or two stored names collide
     */
    public static <C, Q, R> Codecs<C, Q, R> of(
            Class<C> commands, Class<Q> queries, Class<R> results, ValueType<?>... valueTypes) {
        return new Codecs<>(
                of(commands, valueTypes),
                of(queries, valueTypes),
                new JsonFormat<>(results, Purpose.RESULT, List.of(valueTypes)));
    }

    /**
     * Creates a codec for one type, such as rows. It refuses unknown components. As in commands,
     * null is allowed only in components annotated {@code Nullable}.
     *
     * @throws IllegalArgumentException if the type cannot be stored, or two stored names collide
     */
    public static <T> Codec<T> of(Class<T> type) {
        return new JsonFormat<>(type, Purpose.REQUEST);
    }

    /**
     * Creates a codec for one type that contains the given value types.
     *
     * @throws IllegalArgumentException if the type cannot be stored, or two stored names collide
     */
    public static <T> Codec<T> of(Class<T> type, ValueType<?>... valueTypes) {
        return new JsonFormat<>(type, Purpose.REQUEST, List.of(valueTypes));
    }

    /**
     * Creates a codec for events. It writes the same bytes as {@link #of(Class)}, but allows null
     * and skips unknown components, so a subscriber still reads an event that has gained one. Do
     * not use it for commands or rows, where skipping would lose data.
     *
     * @throws IllegalArgumentException if the type cannot be stored, or two stored names collide
     * @since 0.10
     */
    public static <T> Codec<T> ofEvents(Class<T> type, ValueType<?>... valueTypes) {
        return new JsonFormat<>(type, Purpose.EVENT, List.of(valueTypes));
    }

    /**
     * Decodes a caller's input within the limits that a host applies to requests. {@link
     * Codec#decode} cannot apply them in an application, because it must read all stored data. The
     * limits do not cover the text of a {@link ValueType}; check that in its parser.
     *
     * @param codec a codec of this class other than one for results or events, or a wrapper that
     *     calls it on the same thread
     * @throws IllegalArgumentException if the input is malformed, nests more than 100 levels deep,
     *     or has a number with more than 1,000 digits or a scale beyond ±1,000
     */
    public static <T> T decodeUntrusted(Codec<T> codec, Payload input) {
        return UntrustedInput.decode(() -> codec.decode(input));
    }

    /** Returns the value types of those codecs that this class created. */
    static List<ValueType<?>> valueTypesOf(Codecs<?, ?, ?> codecs) {
        List<ValueType<?>> valueTypes = new ArrayList<>();
        for (Codec<?> codec : List.of(codecs.commands(), codecs.queries(), codecs.results())) {
            if (codec instanceof JsonFormat<?> format) {
                valueTypes.addAll(format.valueTypes());
            }
        }
        return valueTypes;
    }
}
