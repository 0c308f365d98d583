/** A remote client for processes that are not members, and the server that hosts run for it. */
// Netty 4.1 has automatic module names only.
@SuppressWarnings("requires-automatic")
module dev.lockstep.raft.client {
    requires transitive dev.lockstep.raft.core;
    requires transitive dev.lockstep.raft.transport.netty;
    requires io.netty.buffer;
    requires io.netty.codec;
    requires io.netty.common;
    requires io.netty.handler;
    requires io.netty.transport;
    requires org.slf4j;
    requires static org.jspecify;

    exports dev.lockstep.raft.client;
}
