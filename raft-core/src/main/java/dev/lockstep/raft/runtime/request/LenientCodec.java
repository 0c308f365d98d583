package dev.lockstep.raft.runtime.request;

/**
 * A codec that may skip what it does not know, which stored data cannot allow.
 *
 * @param <C> the type of the codec
 */
public interface LenientCodec<C> {
    /**
     * Returns the codec for rows of the same type. It skips nothing, and its bytes never change.
     */
    C forRows();
}
