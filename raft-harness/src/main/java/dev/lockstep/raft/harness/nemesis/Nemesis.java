package dev.lockstep.raft.harness.nemesis;

import dev.lockstep.raft.harness.cluster.Cluster;
import java.io.IOException;
import java.util.Optional;

/** A kind of fault. {@link Nemeses} has the built-in ones, and a {@link Schedule} runs them. */
public interface Nemesis {
    /** Returns the name used on the command line and in reports. */
    String name();

    /** Returns why this fault cannot be injected into the cluster, or nothing if it can. */
    default Optional<String> unsupported(Cluster cluster) {
        return Optional.empty();
    }

    /** Returns whether the cluster must be bootstrapped on the application's previous version. */
    default boolean needsPreviousVersion() {
        return false;
    }

    /**
     * Injects the fault, and registers the steps that undo it with {@link Episode#onHeal}.
     *
     * @throws IOException if the backend cannot inject it, which ends the run
     */
    void inject(Episode episode) throws IOException, InterruptedException;
}
