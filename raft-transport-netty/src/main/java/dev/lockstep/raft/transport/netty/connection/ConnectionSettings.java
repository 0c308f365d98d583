package dev.lockstep.raft.transport.netty.connection;

import java.net.InetSocketAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The values of the exported {@code NettyOptions}, which documents and validates them. */
public record ConnectionSettings(
        @Nullable InetSocketAddress bindAddress,
        Duration connectTimeout,
        Duration handshakeTimeout,
        int maxFrameBytes,
        long maxQueuedControlBytes,
        long maxQueuedLogBytes,
        long maxQueuedSnapshotBytes,
        Duration minBackoff,
        Duration maxBackoff,
        Duration keepaliveInterval,
        Duration keepaliveTimeout,
        boolean listedPeersOnly) {}
