package dev.lockstep.raft.node;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.CommandSchema;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Converts between an application type and payloads. Clients and the state machine must use the
 * same codec for commands, and the same codec for responses. Implementations must be thread-safe.
 *
 * <p>Commands stay in the log, so every later version of the application must be able to decode
 * them. During a rolling upgrade the previous version decodes them too: unless the codec has a
 * {@link #commandSchema}, do not propose a new kind of command until every host supports it.
 *
 * @param <T> the application type
 */
public interface Codec<T> {
    /** Encodes a value. */
    Payload encode(T value);

    /**
     * Decodes a payload produced by {@link #encode}.
     *
     * @throws RuntimeException if the payload is not a valid encoding
     */
    T decode(Payload payload);

    /**
     * Returns the schema of the values that this codec can decode, or {@code null} (the default) if
     * there is none. A {@link TypedStateMachine} uses that of its command codec to hold a command
     * back until every member can decode it.
     */
    default @Nullable CommandSchema commandSchema() {
        return null;
    }

    /** Creates a codec from two functions, as in {@code Codec.of(Payload::of, Payload::asLong)}. */
    static <T> Codec<T> of(Function<T, Payload> encode, Function<Payload, T> decode) {
        return new Codec<>() {
            @Override
            public Payload encode(T value) {
                return encode.apply(value);
            }

            @Override
            public T decode(Payload payload) {
                return decode.apply(payload);
            }
        };
    }
}
