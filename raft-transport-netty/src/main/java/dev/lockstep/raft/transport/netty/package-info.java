/**
 * Provides the TCP transport, with optional mutual TLS. Start with {@link
 * dev.lockstep.raft.transport.netty.NettyTransport}, which runs its own event loop thread.
 */
@NullMarked
package dev.lockstep.raft.transport.netty;

import org.jspecify.annotations.NullMarked;
