/**
 * Owns the connections: listening, dialling, handshakes, send queues and keepalive. Runs on the
 * event loop, {@code lockstep-net}; any thread may queue a message.
 */
@NullMarked
package dev.lockstep.raft.transport.netty.connection;

import org.jspecify.annotations.NullMarked;
