package dev.lockstep.raft.node;

/**
 * A query that declares the type of its result, for {@link TypedClient#query}. The declaration is
 * neither stored nor sent. If the state machine returns another type, the caller gets a {@link
 * ClassCastException} when it uses the result.
 *
 * @param <T> the type that the state machine always returns for this query
 * @since 0.11
 */
public interface TypedQuery<T> {}
