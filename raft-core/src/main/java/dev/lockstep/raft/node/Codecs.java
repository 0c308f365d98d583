package dev.lockstep.raft.node;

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
}
