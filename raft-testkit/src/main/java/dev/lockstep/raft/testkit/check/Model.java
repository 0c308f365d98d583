package dev.lockstep.raft.testkit.check;

import org.jspecify.annotations.Nullable;

/**
 * Specifies the sequential behaviour of a correct service.
 *
 * @param <S> the state type: immutable, with {@code equals} and {@code hashCode}
 * @param <I> the operation type
 * @param <O> the result type
 */
public interface Model<S, I, O> {
    /** Returns the state before the first operation. */
    S initial();

    /**
     * Applies one operation.
     *
     * @param output the result that the client received, or {@code null} if it is unknown and any
     *     result is acceptable
     * @return the next state, or {@code null} if a correct service in this state could not return
     *     that result
     */
    @Nullable S step(S state, I input, @Nullable O output);

    /**
     * Returns the key of the independent object that the operation accesses. Each object is checked
     * separately.
     */
    default Object partition(I input) {
        return "all";
    }

    /**
     * Returns whether the operation never changes state. Such an operation is ignored if its
     * outcome is unknown.
     */
    default boolean readOnly(I input) {
        return false;
    }
}
