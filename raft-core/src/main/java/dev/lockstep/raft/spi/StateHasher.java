package dev.lockstep.raft.spi;

import java.util.function.LongSupplier;

/**
 * Hashes a state machine's whole state away from the apply thread, so that replicas can compare
 * their states. Lockstep compares soon after the state has changed, and less often the longer that
 * takes. A replica that differs is treated as with {@link StateMachine#stateHash}.
 */
public interface StateHasher {
    /**
     * Identifies the state's types and the way in which they are hashed. Replicas with different
     * schemes are compared only in parts, as JSON states are, so a release can change either. It
     * must be constant. The scheme 0 means that the hash equals {@link StateMachine#stateHash}, and
     * is compared with that too.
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

    /**
     * Returns whether a capture can have parts whose values depend on the snapshot from which the
     * replica has started, as that of a JSON state can. The replica then takes no routine snapshot
     * while its opening comparison is pending or has failed, because a rollback could not restore
     * it. It must be constant.
     *
     * @since 0.10
     */
    default boolean findsSplitParts() {
        return false;
    }
}
