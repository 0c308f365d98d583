package dev.lockstep.raft.harness.nemesis;

import dev.lockstep.raft.harness.cluster.Capability;
import dev.lockstep.raft.harness.cluster.Cluster;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A built-in nemesis that can be part of a {@link Combination}. */
record SingleFault(
        String name,
        Layer layer,
        Injection injection,
        @Nullable Capability capability,
        boolean needsAdmin)
        implements Nemesis {
    /** The fewest nodes that tolerate the loss of one. */
    private static final int MIN_NODES = 3;

    interface Injection {
        void inject(Episode episode) throws IOException, InterruptedException;
    }

    static SingleFault of(String name, Layer layer, Injection injection) {
        return new SingleFault(name, layer, injection, null, false);
    }

    SingleFault needing(Capability needed) {
        return new SingleFault(name, layer, injection, needed, needsAdmin);
    }

    SingleFault needingAdmin() {
        return new SingleFault(name, layer, injection, capability, true);
    }

    @Override
    public Optional<String> unsupported(Cluster cluster) {
        if (needsAdmin && cluster.application().admin().isEmpty()) {
            return Optional.of("the application has no administrative operations");
        }
        if ((needsAdmin || layer == Layer.LINKS) && cluster.nodes().size() < MIN_NODES) {
            return Optional.of("the cluster has fewer than " + MIN_NODES + " nodes");
        }
        return capability == null ? Optional.empty() : cluster.unsupported(capability);
    }

    @Override
    public boolean needsPreviousVersion() {
        return capability == Capability.PREVIOUS_VERSION;
    }

    @Override
    public void inject(Episode episode) throws IOException, InterruptedException {
        injection.inject(episode);
    }
}
