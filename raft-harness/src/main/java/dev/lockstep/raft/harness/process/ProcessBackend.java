package dev.lockstep.raft.harness.process;

import dev.lockstep.raft.harness.cluster.Application;
import dev.lockstep.raft.harness.cluster.Backend;
import dev.lockstep.raft.harness.cluster.Cluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs nodes as local processes on loopback, with a TCP proxy for each direction of each link.
 *
 * <p>Clock jumps need libfaketime. Disk faults need {@code strace} and permission to trace, and end
 * when the node's process does. {@link Cluster#unsupported} reports what is missing.
 *
 * <p>Nodes must not use TLS between each other. The proxies remove the addresses that Lockstep
 * hosts exchange in their handshake, with which they would bypass a partition.
 *
 * <p>The system property {@code lockstep.process.java-options.NODE} adds to the {@code
 * JAVA_TOOL_OPTIONS} of the node with that name.
 */
public final class ProcessBackend implements Backend {
    /** Creates the backend. */
    public ProcessBackend() {}

    @Override
    public String name() {
        return "process";
    }

    @Override
    public Cluster create(Application application, List<String> nodes, Path directory)
            throws IOException, InterruptedException {
        return ProcessCluster.create(application, nodes, directory);
    }
}
