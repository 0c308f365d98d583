package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.StateMachine;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The environment that runs a cluster's hosts: real threads, files and sockets, or a simulation.
 */
interface Environment {
    /**
     * Starts a node on the files of its previous run.
     *
     * @param listed its peers, including itself; excludes unused spares, because bootstrap waits
     *     for all peers to respond
     * @param listener the test's listener
     */
    RaftHost start(NodeId node, List<NodeId> listed, RaftOptions options, RaftListener listener)
            throws IOException;

    /** Shuts a node down gracefully. */
    void stop(NodeId node, RaftHost host) throws IOException;

    /** Stops a node without notifying its peers. */
    void kill(NodeId node, RaftHost host) throws IOException;

    /** Drops all messages between two nodes. */
    void cut(NodeId one, NodeId other);

    /** Undoes a {@link #cut}. */
    void heal(NodeId one, NodeId other);

    /** Runs a background action after a delay. */
    void later(Duration delay, Runnable action);

    RandomGenerator random();

    /** Waits until the condition holds or the timeout passes; returns whether it holds. */
    boolean waitUntil(BooleanSupplier done, Duration timeout);

    void pass(Duration time);

    /** Moves all clocks forward without running the hosts meanwhile. */
    default void jump(Duration time) {
        throw new IllegalStateException(
                "only a simulated cluster can skip time; use @RaftClusterTest(simulated = true)");
    }

    /** Returns a function that blocks the state machine that calls it. */
    default Consumer<Duration> sleeper() {
        return this::pass;
    }

    /** Stops comparing the replicas' results, if this environment does so. */
    default void allowResultChange() {}

    /** Waits for any future, whether or not it came from the cluster. */
    <T> T join(CompletableFuture<T> future);

    /** Opens a group whose futures the test's thread can wait for. */
    RaftGroup open(RaftHost host, String group, List<NodeId> initialVoters, StateMachine machine);

    /** Describes a misuse of the cluster that must fail the test, or returns null. */
    default @Nullable String misuse() {
        return null;
    }

    /** Returns diagnostics for a failure message. */
    String diagnostics();

    /**
     * Releases resources after all hosts are closed.
     *
     * @param keep whether to keep the files mentioned by {@link #diagnostics}
     */
    void close(boolean keep) throws IOException;

    /**
     * Returns a group's applied commands, or none if they cannot be replayed outside the cluster.
     */
    default List<Command> replayableCommands(String group) {
        return List.of();
    }

    /** Returns a sample of a group's queries, if {@link #replayableCommands} has any commands. */
    default List<Payload> replayableQueries(String group) {
        return List.of();
    }
}
