package dev.lockstep.raft.harness.check;

import dev.lockstep.raft.harness.client.StateDigest;
import dev.lockstep.raft.harness.process.ServerNode;
import dev.lockstep.raft.harness.workload.Load;
import java.util.List;

/** Runs all consistency checks at the end of a test. */
public final class ClusterCheck {
    private ClusterCheck() {}

    /**
     * Stops the load and checks its history against the given nodes.
     *
     * @return the state on which all nodes agree
     * @throws AssertionError if a client or a check found a violation
     */
    public static StateDigest endOf(Load load, List<ServerNode> nodes) throws InterruptedException {
        load.stop();
        WriteCheck.through(nodes, load.writes());
        CounterCheck.through(nodes, load.counter());
        return ReplicaCheck.awaitEqual(nodes);
    }
}
