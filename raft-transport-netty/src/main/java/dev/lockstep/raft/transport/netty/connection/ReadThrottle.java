package dev.lockstep.raft.transport.netty.connection;

import io.netty.channel.Channel;
import java.util.concurrent.TimeUnit;

/**
 * Stops reading from a peer while the host has a backlog of received messages, so that TCP slows
 * the peer and nothing is dropped. Confined to the event loop.
 *
 * <p>A pause also delays heartbeats and the other groups. If a short pause does not clear the
 * backlog, a thread of the host is stalled, and reading continues until that thread has recovered.
 */
final class ReadThrottle {
    /** The most checks, one per millisecond, in one pause. */
    static final int MAX_CHECKS = 50;

    private final ConnectionContext host;
    private boolean backlogSeen;

    ReadThrottle(ConnectionContext host) {
        this.host = host;
    }

    void afterRead(Channel channel) {
        if (!host.receiver.isBacklogged()) {
            backlogSeen = false;
        } else if (!backlogSeen && channel.config().isAutoRead()) {
            backlogSeen = true;
            channel.config().setAutoRead(false);
            checkLater(channel, MAX_CHECKS);
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the checks end by themselves
    private void checkLater(Channel channel, int checks) {
        channel.eventLoop()
                .schedule(host.guarded(() -> check(channel, checks - 1)), 1, TimeUnit.MILLISECONDS);
    }

    private void check(Channel channel, int checksLeft) {
        backlogSeen = host.receiver.isBacklogged();
        if (backlogSeen && checksLeft > 0) {
            checkLater(channel, checksLeft);
        } else {
            channel.config().setAutoRead(true);
        }
    }
}
