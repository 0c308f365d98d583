package dev.lockstep.raft.spring;

import dev.lockstep.raft.node.RaftHost;

/** A bean that adjusts the host after the properties have been applied and before it starts. */
@FunctionalInterface
public interface RaftHostCustomizer {
    /** Changes the builder, for example to set a listener or a callback executor. */
    void customize(RaftHost.Builder builder);
}
