package dev.lockstep.raft.harness.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Runs an application's nodes, for example as local processes or as containers. */
public interface Backend {
    /** Returns the name shown in reports. */
    String name();

    /**
     * Creates a cluster whose nodes are not started yet and are set to {@link Version#CURRENT}.
     *
     * @param nodes the names of the nodes
     * @param directory an existing directory, which receives each node's output as {@code NAME.log}
     * @throws IOException if the backend is not available on this machine
     */
    Cluster create(Application application, List<String> nodes, Path directory)
            throws IOException, InterruptedException;
}
