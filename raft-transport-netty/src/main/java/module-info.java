/** Peer connections over TCP with Netty, and the protobuf wire format. */
// Protobuf has a stable automatic name but no module descriptor of its own.
// The targets of the qualified exports are built after this module.
@SuppressWarnings({"requires-automatic", "module"})
module dev.lockstep.raft.transport.netty {
    requires transitive dev.lockstep.raft.core;
    requires com.google.protobuf;
    requires io.netty.buffer;
    requires io.netty.codec;
    requires io.netty.common;
    requires io.netty.handler;
    requires io.netty.transport;
    requires java.management; // Netty reads -XX:MaxDirectMemorySize through it
    requires java.naming;
    requires org.slf4j;
    requires static io.netty.transport.classes.epoll;
    requires static org.jspecify;

    exports dev.lockstep.raft.transport.netty;
    exports dev.lockstep.raft.transport.netty.flow to
            dev.lockstep.raft.testkit;
    exports dev.lockstep.raft.transport.netty.platform to
            dev.lockstep.raft.admin,
            dev.lockstep.raft.client;
    exports dev.lockstep.raft.transport.netty.tls to
            dev.lockstep.raft.admin,
            dev.lockstep.raft.client,
            dev.lockstep.raft.config;
}
