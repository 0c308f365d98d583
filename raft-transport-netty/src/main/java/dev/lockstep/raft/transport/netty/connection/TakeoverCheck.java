package dev.lockstep.raft.transport.netty.connection;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.spi.HostIdentity;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the handshake of a later boot while an earlier boot of its directory is connected. Either
 * the node has restarted and left half-open connections, or the later boot runs on a copy.
 * Recording the boot of a copy would halt the original.
 *
 * <p>A directory is locked by one process at a time, so a response to a probe sent after the later
 * boot appeared proves a copy, which must halt. Other data proves nothing, because a dead process
 * may have sent it.
 */
final class TakeoverCheck {
    /** Part of the wire format. */
    private static final String COPY = ", but runs on a copy";

    /** The wait is counted in polls, so that a pause of this process does not use it up. */
    private static final int POLLS = 100;

    /** The wait may start again once, and must leave time for TLS and for recording the boot. */
    private static final int WAITS_PER_HANDSHAKE = 5;

    private final PeerConnection connection;
    private final Channel channel;
    private final HostIdentity later;
    private final NodeIdClaims.Claim earlier;
    private final Runnable onReleased;
    private final Consumer<@Nullable Fault> onRefused;
    private final long handshakeNanos;

    private BooleanSupplier responded = () -> false;
    private long polledNanos = System.nanoTime();
    private int polls;
    private int silentPolls;

    /**
     * @param connection the later boot's connection; neither callback runs if it closes first
     * @param onReleased runs when the earlier boot no longer holds the node id
     */
    TakeoverCheck(
            PeerConnection connection,
            Channel channel,
            HostIdentity later,
            NodeIdClaims.Claim earlier,
            Runnable onReleased,
            Consumer<@Nullable Fault> onRefused) {
        this.connection = connection;
        this.channel = channel;
        this.later = later;
        this.earlier = earlier;
        this.onReleased = onReleased;
        this.onRefused = onRefused;
        this.handshakeNanos = connection.host.options.handshakeTimeout().toNanos();
    }

    /** Returns whether a peer's refusal says that this host is a copy of a running one. */
    static boolean provesCopy(HostIdentity self, Fault refusal) {
        return self.isRejectedBy(refusal) && refusal.message().contains(COPY);
    }

    /** Writes to both connections, which a rebooted machine resets at once. */
    void start() {
        if (earlier.queue != null) {
            responded = earlier.queue.requestResponse();
        }
        if (earlier.accepted != null && earlier.accepted.isWritable()) {
            earlier.accepted
                    .writeAndFlush(Unpooled.wrappedBuffer(InboundConnection.PONG))
                    .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
        }
        pollLater();
    }

    private void pollLater() {
        connection.schedule(handshakeNanos / WAITS_PER_HANDSHAKE / POLLS, this::poll);
    }

    private void poll() {
        if (!channel.isActive()) {
            return;
        }
        long now = System.nanoTime();
        long silenceNanos = earlier.silenceNanos(now);
        silentPolls = silenceNanos < now - polledNanos ? 0 : silentPolls + 1;
        polledNanos = now;
        polls++;
        // A process that this host cannot probe needs the time to send its own next ping.
        boolean isOverdue = earlier.queue != null || silenceNanos > handshakeNanos / 2;
        if (connection.host.claims.heldAgainst(later) != earlier) {
            onReleased.run();
        } else if (responded.getAsBoolean()) {
            refuse(
                    "node "
                            + later.node()
                            + " connected with boot "
                            + later.boot()
                            + " of directory "
                            + later.incarnation()
                            + COPY
                            + ": boot "
                            + earlier.holder.boot()
                            + " is still running, and is not affected. Stop the later process and delete its"
                            + " directory. To test with this data, restore a backup into another cluster.");
        } else if (silentPolls == 0 && polls > POLLS) {
            refuse(
                    "boot "
                            + earlier.holder.boot()
                            + " is still sending, so boot "
                            + later.boot()
                            + " must wait. If both are running, stop the later one, whose directory is a copy.");
        } else if (silentPolls >= POLLS && isOverdue) {
            connection.host.claims.evict(earlier);
            onReleased.run();
        } else {
            pollLater();
        }
    }

    private void refuse(String reason) {
        Fault fault =
                new Fault(
                        Fault.Code.WRONG_PEER,
                        "two processes use node id " + later.node() + ": " + reason);
        onRefused.accept(HandshakeValidator.refused(later, PeerConnection.remote(channel), fault));
    }
}
