package dev.lockstep.raft.testkit.check;

import org.jspecify.annotations.Nullable;

/**
 * Specifies the sequential behaviour of a typed state machine.
 *
 * @param <S> the state type: immutable, with {@code equals} and {@code hashCode}
 * @param <C> the type of commands
 * @param <Q> the type of queries
 * @param <R> the type of results
 */
public interface TypedModel<S, C, Q, R> {
    /** Returns the state before the first command. */
    S initial();

    /**
     * Applies a command.
     *
     * @param result the result that the client received, or {@code null} if it is unknown
     * @return the next state, or {@code null} if a correct service could not return that result
     */
    @Nullable S apply(S state, C command, @Nullable R result);

    /** Returns whether a correct service in this state could answer the query with this result. */
    boolean allows(S state, Q query, R result);
}
