package dev.lockstep.raft.transport.netty;

/**
 * Holds the counters of a {@link NettyTransport}, cumulative since its start. Immutable.
 *
 * @param framesSent envelopes queued for a connected peer
 * @param framesReceived envelopes delivered to the receiver
 * @param bytesReceived bytes read from all connections, after decryption
 * @param sendsRefused envelopes that {@link NettyTransport#send} refused because the peer was
 *     disconnected, its queue was full, memory was short or the frame was too large
 * @param connectionsRefused handshakes that either side refused
 * @param malformed connections closed because of corrupt data, or a malformed or unexpected frame
 * @param oversize connections closed because a frame's length exceeded the limit
 * @param handshakeTimeouts connections closed because the handshake timed out
 * @param keepaliveTimeouts connections closed because the peer stopped responding
 * @param unknownDropped frames and envelopes dropped because this version does not know their
 *     content
 * @param receiverFailures connections closed because the receiver threw an exception
 */
public record NettyCounters(
        long framesSent,
        long framesReceived,
        long bytesReceived,
        long sendsRefused,
        long connectionsRefused,
        long malformed,
        long oversize,
        long handshakeTimeouts,
        long keepaliveTimeouts,
        long unknownDropped,
        long receiverFailures) {}
