package dev.lockstep.raft.spi;

import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;

/**
 * The state of a {@link StateMachine} at the time of a {@link StateMachine#snapshot} call. Another
 * thread writes it later, at most once, while commands continue to be applied. It must therefore
 * not read data that the state machine modifies.
 */
@FunctionalInterface
public interface SnapshotSource {
    /**
     * Writes everything that {@link StateMachine#restore} needs. If this method throws any
     * exception, the snapshot is abandoned, the listener is notified, and the replica keeps
     * running.
     *
     * @param out a buffered stream, which need not be closed. It fails once the replica has closed
     * @throws IOException if writing fails
     */
    void writeTo(DataOutputStream out) throws IOException;

    /**
     * Describes the parts of the state that a restore does not reproduce exactly. The testkit shows
     * these lines when a restored instance behaves differently. The default is none.
     */
    default List<String> warnings() {
        return List.of();
    }

    /**
     * Releases resources, such as a database read view. Called once on the writing thread, after
     * {@link #writeTo} or instead of it, unless the process exits first.
     */
    default void close() {}
}
