package dev.lockstep.raft.spring;

import dev.lockstep.raft.client.RaftClient;

/** A bean that changes the remote client's builder, for example to supply renewed tokens. */
@FunctionalInterface
public interface RaftClientCustomizer {
    /** Changes the builder, which already has the configured properties. */
    void customize(RaftClient.Builder builder);
}
