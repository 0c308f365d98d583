package dev.lockstep.raft.node;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import java.util.Objects;

/**
 * The codecs that a {@link TypedStateMachine} and its {@link TypedClient}s share.
 *
 * @param <C> the type of commands
 * @param <Q> the type of queries
 * @param <R> the type of the results of both
 * @param commands the codec for commands, which are logged exactly as it encodes them
 * @param queries the codec for queries
 * @param results the codec for results
 */
public record Codecs<C, Q, R>(Codec<C> commands, Codec<Q> queries, Codec<R> results) {
    public Codecs {
        Objects.requireNonNull(commands, "commands");
        Objects.requireNonNull(queries, "queries");
        Objects.requireNonNull(results, "results");
    }

    /**
     * Decodes a response that was obtained from a {@link TypedStateMachine} with an untyped call.
     *
     * @throws NotDone if the state machine rejected the command because it could not decode it
     */
    public R decodeResponse(Payload response) {
        if (TypedResponse.REJECTED.equals(response)) {
            throw TypedResponse.rejection();
        }
        return results.decode(TypedResponse.unescape(response));
    }
}
