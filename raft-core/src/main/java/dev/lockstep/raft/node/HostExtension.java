package dev.lockstep.raft.node;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.Transport;
import java.io.IOException;
import java.util.List;

/**
 * A service that starts and stops with one host, such as the admin endpoint. The host calls each
 * method at most once, in the order of declaration. Acquire resources in {@link #start}, not
 * earlier.
 *
 * @see RaftHost.Builder#extension
 */
public interface HostExtension {
    /**
     * Checks the host's other parts, before its storage is opened or a port is bound.
     *
     * @throws IllegalArgumentException if the host must not start with them
     */
    default void validate(
            NodeId node, Peers peers, Transport transport, List<HostExtension> extensions) {}

    /** Returns listeners to call in addition to the application's. */
    default List<RaftListener> listeners() {
        return List.of();
    }

    /** Returns metrics to call in addition to the application's. */
    default List<RaftMetrics> metrics(NodeId node) {
        return List.of();
    }

    /**
     * Starts the service before any group is open. A failure closes the host and this extension.
     */
    void start(RaftHost host) throws IOException;

    /** Stops the service's work before the host closes. Must not wait for the host. */
    default void stop() {}

    /** Releases what remains, such as health checks, as {@link RaftHost#close} returns. */
    default void close() {}
}
