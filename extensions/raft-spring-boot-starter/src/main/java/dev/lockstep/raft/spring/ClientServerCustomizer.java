package dev.lockstep.raft.spring;

import dev.lockstep.raft.client.ClientServer;

/** A bean that adjusts the server for remote clients, if one is configured, before it starts. */
@FunctionalInterface
public interface ClientServerCustomizer {
    /**
     * Changes the builder, for example to set an authorizer. It applies beside the configured token
     * and those of other customizers.
     */
    void customize(ClientServer.Builder builder);
}
