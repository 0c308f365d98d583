/**
 * Adapts to the libraries and the JVM in use: version checks, epoll or NIO, the event loop,
 * threads, nonces, the buffer pool and the logger. Set up on the starting thread, then usable from
 * any thread.
 */
@NullMarked
package dev.lockstep.raft.transport.netty.platform;

import org.jspecify.annotations.NullMarked;
