package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import java.io.IOException;
import java.time.Duration;

/**
 * Translates requests into an application's protocol and sends them to one node. One thread uses a
 * client, and replaces it after any response that is not OK.
 */
@FunctionalInterface
public interface Client extends AutoCloseable {
    /**
     * Sends a request once, without retrying. An unchecked exception fails the run.
     *
     * @return {@link Response#failed} only if the request certainly has no effect
     * @throws IOException if no response arrives, which makes the outcome unknown
     */
    Response invoke(Request request) throws IOException;

    /** Closes the connection. */
    @Override
    default void close() throws IOException {}

    /** Connects clients. Implementations are thread-safe. */
    @FunctionalInterface
    interface Factory {
        /**
         * Connects to a node.
         *
         * @param timeout the limit for connecting, and for each request
         * @throws IOException if the node is unreachable
         */
        Client connect(String node, Duration timeout) throws IOException;
    }
}
