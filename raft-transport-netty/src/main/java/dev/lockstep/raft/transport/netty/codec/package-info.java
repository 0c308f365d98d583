/**
 * Encodes and decodes frames, handshakes and checksummed blocks. An encoder runs on the sending
 * thread, under the lock of its queue; the decoder runs on the event loop.
 */
@NullMarked
package dev.lockstep.raft.transport.netty.codec;

import org.jspecify.annotations.NullMarked;
