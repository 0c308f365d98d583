package dev.lockstep.raft.harness.cluster;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Tells the harness how to start and inspect the nodes of an application.
 *
 * <p>Implementations must be thread-safe. A method that contacts a node receives its client address
 * and must time out after a few seconds, because the node may be paused.
 */
public interface Application {
    /** Returns a node's arguments, which follow the image's entry point in a container. */
    List<String> arguments(NodeConfig node);

    /**
     * Returns the command that precedes the arguments for a local process, such as {@code java -jar
     * app.jar}. The process's standard input stays open for as long as the harness runs. A script
     * should {@code exec} the server, which could otherwise outlive a harness that is killed.
     */
    List<String> launcher(Version version);

    /** Returns additional environment variables for a node. */
    default Map<String, String> environment(NodeConfig node) {
        return Map.of();
    }

    /**
     * Returns those of the nodes that should be running now. The harness starts, awaits and
     * compares only these, so that a nemesis can add and retire nodes. Default: all.
     */
    default List<String> nodesInService(List<String> nodes) {
        return nodes;
    }

    /** Returns whether {@link #launcher} accepts {@link Version#PREVIOUS}. */
    default boolean hasPreviousVersion() {
        return false;
    }

    /**
     * Returns whether the node serves a linearizable read now.
     *
     * @throws IOException if the node does not respond, which counts as not ready
     */
    boolean isReady(InetSocketAddress node) throws IOException;

    /**
     * Returns the node's term if it considers itself the leader. Must not need a quorum.
     *
     * @throws IOException if the node does not respond
     */
    OptionalLong leaderTerm(InetSocketAddress node) throws IOException;

    /**
     * Returns a digest of the node's local state, or empty to skip the comparison of replicas.
     * After writes have stopped, all nodes must arrive at the same digest.
     *
     * @throws IOException if the node does not respond
     */
    default Optional<String> stateDigest(InetSocketAddress node) throws IOException {
        return Optional.empty();
    }

    /** Returns the administrative operations, or empty to do without nemeses that need them. */
    default Optional<Admin> admin() {
        return Optional.empty();
    }
}
