package dev.lockstep.raft.jackson;

import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;

/**
 * Creates codecs that encode records as JSON, with the same bytes in every process. The
 * application's Jackson configuration has no effect on them.
 *
 * <p>A type is a record, an enum, a sealed interface of those, or a simple value such as a {@code
 * String}, a number or an {@code Instant}. Records may also hold lists, sets, maps and {@code
 * Optional}s. A type is stored under its simple name. To rename it, keep that name in {@code
 * JsonTypeName}; for a component or an enum constant, use {@code JsonProperty}.
 *
 * <p>Decoding calls each record's canonical constructor, which is the place to validate it. An
 * unknown type, component or constant is an error. The codecs are thread-safe, and report failures
 * as {@link IllegalArgumentException}.
 */
public final class JsonCodecs {
    private JsonCodecs() {}

    /**
     * Creates the codecs of a state machine and its clients. Commands and queries may contain null
     * only in components annotated {@code Nullable}. Results may contain or be null.
     *
     * @throws IllegalArgumentException if a type cannot be stored, such as {@code Object} or an
     *     interface that is not sealed, or if two stored names collide
     */
    public static <C, Q, R> Codecs<C, Q, R> of(
            Class<C> commands, Class<Q> queries, Class<R> results) {
        return new Codecs<>(of(commands), of(queries), new JsonFormat<>(results, Purpose.RESULT));
    }

    /**
     * Creates a codec for one type, such as events, with the rules for commands.
     *
     * @throws IllegalArgumentException if the type cannot be stored, or two stored names collide
     */
    public static <T> Codec<T> of(Class<T> type) {
        return new JsonFormat<>(type, Purpose.REQUEST);
    }
}
