package dev.lockstep.raft.transport.netty.connection;

import dev.lockstep.raft.transport.netty.codec.Frame;
import dev.lockstep.raft.transport.netty.codec.HandshakeFrames;
import java.time.Duration;

/**
 * Detects a dead peer on an outbound connection, with one ping in flight at a time. The timeout
 * starts when the socket accepts the ping, so a long queue is not mistaken for a dead peer. A
 * socket that makes no progress for the same time also counts as dead.
 */
final class Keepalive {
    private static final byte[] PING = HandshakeFrames.encode(Frame.Signal.PING);

    private final OutboundQueue queue;
    private final long timeoutNanos;
    private boolean waiting;
    private boolean late; // as of the last tick
    private long ping; // its position in the control lane
    private boolean pingWritten;
    private long progressNanos; // when the socket last made progress
    private long progressTotal;

    Keepalive(OutboundQueue queue, Duration timeout) {
        this.queue = queue;
        this.timeoutNanos = timeout.toNanos();
    }

    /**
     * Sends a ping or checks the one in flight. Called once per keepalive interval.
     *
     * @return whether the peer is presumed dead
     */
    boolean tick(long nowNanos) {
        if (!waiting) {
            ping = queue.add(PING);
            queue.flush();
            waiting = ping != 0; // otherwise the next tick retries
            late = false;
            pingWritten = queue.isWritten(ping);
            progressNanos = nowNanos;
            progressTotal = queue.writtenTotal();
            return false;
        }
        if (!pingWritten && queue.writtenTotal() != progressTotal) {
            pingWritten = queue.isWritten(ping);
            progressTotal = queue.writtenTotal();
            progressNanos = nowNanos;
        }
        // Check twice: after a pause of this process, the pong may be unread in the socket.
        boolean gone = late;
        late = nowNanos - progressNanos >= timeoutNanos;
        return gone && late;
    }

    void pong() {
        waiting = false;
    }
}
