package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.transport.netty.connection.ConnectionSettings;
import java.net.InetSocketAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Configures the limits and timeouts of a {@link NettyTransport}. Immutable.
 *
 * <p>{@link #defaults} suits hosts in one region, and {@link #with} changes individual values.
 * Durations must be from 1 ms to 1 day, except that {@code maxBackoff} has no upper bound. Queue
 * limits must be positive. Once a queue reaches its limit further sends are refused, so it exceeds
 * the limit by at most one frame.
 *
 * @param bindAddress the address to listen on, for example with NAT or in a container. Default:
 *     null, for the host's own address in the peer list
 * @param connectTimeout the timeout of a TCP connect. Also the time to wait for an address lookup
 *     before dialling the peer's last known address. Default: 2 s
 * @param handshakeTimeout the time allowed for the handshake, including TLS. Default: 5 s
 * @param maxFrameBytes the largest frame to send or receive, from 64 KiB to 1 GiB; use the same
 *     value on all hosts. A peer that announces a larger frame is disconnected before memory is
 *     allocated. Default: 72 MiB
 * @param maxQueuedControlBytes the per-peer queue limit for control messages, such as votes,
 *     heartbeats and acknowledgements. Default: 16 MiB
 * @param maxQueuedLogBytes the per-peer queue limit for entries, forwarded proposals and their
 *     results. Default: 32 MiB
 * @param maxQueuedSnapshotBytes the per-peer queue limit for snapshot chunks. Default: 8 MiB
 * @param minBackoff the first delay between connection attempts. A stable connection that breaks is
 *     first retried at once. The delay doubles with each retry, and jitter shortens each delay by
 *     up to half. Default: 50 ms
 * @param maxBackoff the longest delay before a reconnect, at least {@code minBackoff}. Default: 2 s
 * @param keepaliveInterval the time between pings. Default: 2 s
 * @param keepaliveTimeout how long a peer may fail to respond or read before the transport
 *     reconnects. Default: 6 s
 * @param listedPeersOnly whether to accept and dial only hosts in the peer list. A new node must
 *     then be added to the other hosts' lists before it joins. Default: false
 */
public record NettyOptions(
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
        boolean listedPeersOnly) {
    private static final int MIB = 1024 * 1024;
    private static final NettyOptions DEFAULTS =
            new NettyOptions(
                    null,
                    Duration.ofSeconds(2),
                    Duration.ofSeconds(5),
                    72 * MIB, // the largest payload, 64 MiB, plus overhead
                    16L * MIB, // several hundred thousand heartbeats
                    32L * MIB,
                    8L * MIB,
                    Duration.ofMillis(50),
                    Duration.ofSeconds(2),
                    Duration.ofSeconds(2),
                    Duration.ofSeconds(6),
                    false);

    public NettyOptions {
        positive("connectTimeout", connectTimeout);
        positive("handshakeTimeout", handshakeTimeout);
        positive("minBackoff", minBackoff);
        positive("keepaliveInterval", keepaliveInterval);
        positive("keepaliveTimeout", keepaliveTimeout);
        if (maxBackoff.compareTo(minBackoff) < 0) {
            throw new IllegalArgumentException(
                    "maxBackoff must be at least minBackoff (" + minBackoff + "): " + maxBackoff);
        }
        if (maxFrameBytes < 64 * 1024 || maxFrameBytes > 1024 * MIB) {
            throw new IllegalArgumentException(
                    "maxFrameBytes must be 64 KiB to 1 GiB: " + maxFrameBytes);
        }
        positive("maxQueuedControlBytes", maxQueuedControlBytes);
        positive("maxQueuedLogBytes", maxQueuedLogBytes);
        positive("maxQueuedSnapshotBytes", maxQueuedSnapshotBytes);
    }

    /** Returns the default options. */
    public static NettyOptions defaults() {
        return DEFAULTS;
    }

    /** Returns a builder initialized with these options. */
    public Builder with() {
        return new Builder(this);
    }

    ConnectionSettings settings() {
        return new ConnectionSettings(
                bindAddress,
                connectTimeout,
                handshakeTimeout,
                maxFrameBytes,
                maxQueuedControlBytes,
                maxQueuedLogBytes,
                maxQueuedSnapshotBytes,
                minBackoff,
                maxBackoff,
                keepaliveInterval,
                keepaliveTimeout,
                listedPeersOnly);
    }

    private static void positive(String option, Duration value) {
        // The upper bound keeps sums of nanoseconds from overflowing.
        if (value.toMillis() < 1 || value.compareTo(Duration.ofDays(1)) > 0) {
            throw new IllegalArgumentException(option + " must be 1 ms to 1 day: " + value);
        }
    }

    private static void positive(String option, long value) {
        if (value < 1) {
            throw new IllegalArgumentException(option + " must be at least 1: " + value);
        }
    }

    /**
     * Builds {@link NettyOptions}. Each setter sets the option of the same name, and {@link #build}
     * validates the values. Not thread-safe.
     */
    public static final class Builder {
        private @Nullable InetSocketAddress bindAddress;
        private Duration connectTimeout;
        private Duration handshakeTimeout;
        private int maxFrameBytes;
        private long maxQueuedControlBytes;
        private long maxQueuedLogBytes;
        private long maxQueuedSnapshotBytes;
        private Duration minBackoff;
        private Duration maxBackoff;
        private Duration keepaliveInterval;
        private Duration keepaliveTimeout;
        private boolean listedPeersOnly;

        private Builder(NettyOptions from) {
            bindAddress = from.bindAddress;
            connectTimeout = from.connectTimeout;
            handshakeTimeout = from.handshakeTimeout;
            maxFrameBytes = from.maxFrameBytes;
            maxQueuedControlBytes = from.maxQueuedControlBytes;
            maxQueuedLogBytes = from.maxQueuedLogBytes;
            maxQueuedSnapshotBytes = from.maxQueuedSnapshotBytes;
            minBackoff = from.minBackoff;
            maxBackoff = from.maxBackoff;
            keepaliveInterval = from.keepaliveInterval;
            keepaliveTimeout = from.keepaliveTimeout;
            listedPeersOnly = from.listedPeersOnly;
        }

        /** Sets the address to listen on. Port 0 selects an ephemeral port. */
        public Builder bindAddress(InetSocketAddress value) {
            bindAddress = value;
            return this;
        }

        public Builder connectTimeout(Duration value) {
            connectTimeout = value;
            return this;
        }

        public Builder handshakeTimeout(Duration value) {
            handshakeTimeout = value;
            return this;
        }

        public Builder maxFrameBytes(int value) {
            maxFrameBytes = value;
            return this;
        }

        public Builder maxQueuedControlBytes(long value) {
            maxQueuedControlBytes = value;
            return this;
        }

        public Builder maxQueuedLogBytes(long value) {
            maxQueuedLogBytes = value;
            return this;
        }

        public Builder maxQueuedSnapshotBytes(long value) {
            maxQueuedSnapshotBytes = value;
            return this;
        }

        /** Sets {@code minBackoff} and {@code maxBackoff}. */
        public Builder backoff(Duration min, Duration max) {
            minBackoff = min;
            maxBackoff = max;
            return this;
        }

        public Builder keepaliveInterval(Duration value) {
            keepaliveInterval = value;
            return this;
        }

        public Builder keepaliveTimeout(Duration value) {
            keepaliveTimeout = value;
            return this;
        }

        public Builder listedPeersOnly(boolean value) {
            listedPeersOnly = value;
            return this;
        }

        /**
         * Returns the options.
         *
         * @throws IllegalArgumentException if a value is out of range; the message names the option
         */
        public NettyOptions build() {
            return new NettyOptions(
                    bindAddress,
                    connectTimeout,
                    handshakeTimeout,
                    maxFrameBytes,
                    maxQueuedControlBytes,
                    maxQueuedLogBytes,
                    maxQueuedSnapshotBytes,
                    minBackoff,
                    maxBackoff,
                    keepaliveInterval,
                    keepaliveTimeout,
                    listedPeersOnly);
        }
    }
}
