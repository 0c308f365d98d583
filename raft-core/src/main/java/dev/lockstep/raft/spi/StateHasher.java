package dev.lockstep.raft.spi;

import java.util.function.LongSupplier;

/**
 * Hashes a state machine's whole state away from the apply thread, so that replicas can compare
 * their states. Lockstep compares soon after the state has changed, and less often the longer that
 * takes. A replica that differs is treated as with {@link StateMachine#stateHash}.
 */
public interface StateHasher {
    /**
     * Identifies the state's types and the way in which they are hashed. Only replicas with the
     * same scheme are compared, so a release can change either. It must be constant, and not 0.
     */
    long scheme();

    /**
     * Captures the state, as {@link StateMachine#snapshot} does. Called on the apply thread.
     *
     * @return computes the hash of the captured state, on another thread while commands are
     *     applied. The rules of {@link StateMachine#stateHash} apply to it. An exception from
     *     either step skips this comparison. If it still runs an election timeout after the replica
     *     has closed, its thread is interrupted and its result is ignored
     */
    LongSupplier capture();
}
