package dev.lockstep.checks.lifecycle;

import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.StateMachine;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** The disks, network and time on which a {@link Site} runs its hosts. */
public interface Machines extends AutoCloseable {
    /** Every node that a scenario may start. */
    List<String> NODES = List.of("n1", "n2", "n3", "n4", "n5", "n6", "n7");

    /** Starts a host without groups on the node's disk. */
    RaftHost start(
            String node,
            Collection<String> peers,
            Collection<String> witnesses,
            RaftOptions options)
            throws IOException;

    /** Passes the state machine to the opener, with any checks that these machines add. */
    RaftGroup open(
            RaftHost host,
            String group,
            StateMachine machine,
            Function<StateMachine, RaftGroup> opener);

    /** Ends a host as abruptly as these machines can. */
    void kill(RaftHost host) throws IOException;

    /** Erases the disk of a node that is down. */
    void wipe(String node) throws IOException;

    /** Waits until the condition holds or the timeout passes, and returns whether it holds. */
    boolean waitUntil(BooleanSupplier done, Duration timeout);

    /** Returns whether time is virtual, so that a busy machine cannot cause an election. */
    boolean isSimulated();

    @Override
    void close() throws IOException;
}
