/**
 * Converts each message type to and from protobuf fields, on the thread of the codec that calls it.
 */
@NullMarked
package dev.lockstep.raft.transport.netty.format;

import org.jspecify.annotations.NullMarked;
