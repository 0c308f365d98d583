/** Builds a host from properties, a map or environment variables. */
module dev.lockstep.raft.config {
    requires transitive dev.lockstep.raft.client;
    requires transitive dev.lockstep.raft.core;
    requires transitive dev.lockstep.raft.storage;
    requires transitive dev.lockstep.raft.transport.netty;
    requires org.slf4j;
    requires static dev.lockstep.raft.admin;
    requires static org.jspecify;

    exports dev.lockstep.raft.config;
}
