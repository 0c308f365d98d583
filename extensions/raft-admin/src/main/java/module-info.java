/** A JSON API, health checks, metrics and a dashboard over HTTP. */
// Micrometer and Netty 4.1 have automatic module names only.
// The command has no descriptor.
@SuppressWarnings({"requires-automatic", "module"})
module dev.lockstep.raft.admin {
    requires transitive dev.lockstep.raft.core;
    requires transitive dev.lockstep.raft.transport.netty;
    requires com.google.gson;
    requires dev.lockstep.raft.metrics.micrometer;
    requires io.netty.buffer;
    requires io.netty.codec;
    requires io.netty.codec.http;
    requires io.netty.common;
    requires io.netty.handler;
    requires io.netty.transport;
    requires micrometer.registry.prometheus;
    requires org.slf4j;
    requires static dev.lockstep.raft.coordination;
    requires static dev.lockstep.raft.shards;
    requires static org.jspecify;

    exports dev.lockstep.raft.admin;
    exports dev.lockstep.raft.admin.api;
    exports dev.lockstep.raft.admin.cluster to
            dev.lockstep.raft.cli;
    exports dev.lockstep.raft.admin.coordination to
            dev.lockstep.raft.cli;
    exports dev.lockstep.raft.admin.doctor to
            dev.lockstep.raft.cli;

    opens dev.lockstep.raft.admin.api to
            com.google.gson;
    opens dev.lockstep.raft.admin.cluster to
            com.google.gson;
    opens dev.lockstep.raft.admin.coordination to
            com.google.gson;
    opens dev.lockstep.raft.admin.doctor to
            com.google.gson;
    opens dev.lockstep.raft.admin.v1 to
            com.google.gson;
}
