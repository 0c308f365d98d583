package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import io.netty.channel.ChannelHandlerContext;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A connection that a peer dialled: it carries the peer's messages to this host, and only answers
 * back.
 */
final class AcceptedConnection extends PeerConnection {
    /**
     * How many may be in their handshake at once: a flood of silent ones must not take all file
     * handles. Nor must it keep peers out, which with TLS wait behind it for their turn. So the
     * address that has the most of them makes room, with the one that has had the most time.
     */
    private static final int MOST_UNPROVEN = 256;

    /** After so many of its own keepalive intervals in silence, a peer is taken for gone. */
    private static final int SILENT_INTERVALS = 5;

    /** What {@link NettyOptions} allows. */
    private static final long MOST_INTERVAL_MILLIS = TimeUnit.DAYS.toMillis(1);

    private static final byte[] PONG = HandshakeFrames.encode(Frame.Signal.PONG);

    private final Links links;
    private String from = "";
    private @Nullable NodeId peer;
    private boolean greeted;
    private boolean unproven;
    private boolean received;
    private boolean droppedBefore;
    private boolean silentBefore;
    private long lastReadNanos;
    private long silentNanos;

    /** The next look whether the peer is silent; null before there is any. */
    private @Nullable Future<?> watching;

    /**
     * @param links hears of each peer that has proven itself: it can be dialled now
     */
    AcceptedConnection(LocalHost host, Links links) {
        super(host, HandshakeFrames.magic());
        this.links = links;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        if (host.closed) {
            host.tally.connectionsRefused.increment();
            hangUp(ctx);
            return;
        }
        if (host.unproven.size() >= MOST_UNPROVEN) {
            Map.Entry<AcceptedConnection, ChannelHandlerContext> excess = excess();
            host.tally.connectionsRefused.increment();
            excess.getKey().hangUp(excess.getValue());
            excess.getKey().settle();
        }
        from = remote(ctx.channel());
        host.unproven.put(this, ctx);
        unproven = true;
        expectHandshake(ctx);
    }

    private Map.Entry<AcceptedConnection, ChannelHandlerContext> excess() {
        Map<String, Integer> counts = new HashMap<>();
        host.unproven.keySet().forEach(each -> counts.merge(each.from, 1, Integer::sum));
        Integer most = Collections.max(counts.values());
        return host.unproven.entrySet().stream()
                .filter(each -> most.equals(counts.get(each.getKey().from)))
                .findFirst()
                .orElseThrow();
    }

    @Override
    boolean take(ChannelHandlerContext ctx, Frame frame) {
        if (frame
                instanceof
                Frame.Carried carried) { // the decoder lets none pass before the handshake
            host.tally.framesReceived.increment();
            received = true;
            host.receiver.received(carried.envelope());
            return true;
        }
        if (peer == null) {
            if (frame instanceof Frame.Hello hello && !greeted) {
                greeted = true;
                greeted(ctx, hello);
                return true;
            }
            return false;
        }
        if (frame == Frame.Signal.PING) {
            if (!ctx.channel().isWritable()) {
                return false; // it asks and never reads the answers
            }
            write(ctx, PONG);
            host.refusals.forget(refusalKey(peer)); // it has taken this host's answer
            return true;
        }
        if (frame instanceof Frame.Unknown unknown) {
            dropped(unknown);
            return true;
        }
        if (frame instanceof Frame.Refusal refusal) {
            refusedBy(ctx, peer, refusal.fault());
            return true;
        }
        return false;
    }

    private void greeted(ChannelHandlerContext ctx, Frame.Hello hello) {
        Fault fault = impostor(ctx, hello.host());
        if (fault == null && hello.host().equals(host.self)) {
            PeerLink link = links.to(hello.target());
            if (link != null && link.dismissSelfDial()) {
                settle();
                hangUp(ctx);
                return;
            }
        }
        if (fault == null) {
            fault = host.handshake.faultOf(hello, remote(ctx.channel()));
        }
        if (fault != null) {
            settle();
            refuse(ctx, null, hello.host().node(), fault);
            return;
        }
        meet(ctx, hello.host(), conflict -> met(ctx, hello, conflict));
    }

    private void met(ChannelHandlerContext ctx, Frame.Hello hello, @Nullable Fault conflict) {
        settle();
        NodeId node = hello.host().node();
        Fault fault = conflict;
        if (fault == null) {
            fault = host.claims.accept(hello.host(), ctx.channel(), remote(ctx.channel()));
        }
        if (fault != null) {
            refuse(ctx, node, node, fault);
            return;
        }
        peer = node;
        raiseLimit(host.options.maxFrameBytes());
        int version = Math.min(hello.maxVersion(), Handshake.MAX_VERSION);
        write(
                ctx,
                HandshakeFrames.encode(
                        new Frame.HelloAck(
                                version, host.self, hello.challenge(), links.places(node))));
        ctx.flush();
        silentNanos =
                TimeUnit.MILLISECONDS.toNanos(
                                Math.min(
                                        MOST_INTERVAL_MILLIS, Math.max(0, hello.keepaliveMillis())))
                        * SILENT_INTERVALS;
        silentNanos = Math.max(host.options.keepaliveTimeout().toNanos(), silentNanos);
        watchAfter(ctx, silentNanos);
        links.met(node, hello.place(), ctx.channel().remoteAddress());
    }

    private void watchAfter(ChannelHandlerContext ctx, long delayNanos) {
        watching =
                host.loop.schedule(
                        () -> {
                            if (ctx.channel().isActive()) {
                                watch(ctx);
                            }
                        },
                        delayNanos,
                        TimeUnit.NANOSECONDS);
    }

    /**
     * Closes when the peer's pings stop: a host that vanished must not keep its node id claimed.
     */
    private void watch(ChannelHandlerContext ctx) {
        long restNanos = lastReadNanos + silentNanos - System.nanoTime();
        if (restNanos > 0) {
            silentBefore = false;
            watchAfter(ctx, restNanos);
        } else if (!silentBefore) {
            // Seen twice: after a pause of this process the pings may lie unread in the socket.
            silentBefore = true;
            watchAfter(ctx, silentNanos / SILENT_INTERVALS);
        } else {
            host.tally.keepaliveTimeouts.increment();
            LOG.warn("{}: {} fell silent; its connection is closed", host.self.node(), peer);
            hangUp(ctx);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        lastReadNanos = System.nanoTime();
        super.channelRead(ctx, message);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        ctx.flush();
        if (received) {
            received = false;
            host.receiver.endOfBatch();
        }
    }

    private void dropped(Frame.Unknown unknown) {
        host.tally.unknownDropped.increment();
        if (!droppedBefore) {
            droppedBefore = true;
            LOG.warn(
                    "{}: dropped {} of {}, which this version doesn't know; further ones are counted only",
                    host.self.node(),
                    unknown.what(),
                    peer);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        stop(); // a timer may hold this for a while, and a large frame with it
        settle();
        if (watching != null) {
            watching.cancel(false); // the peer chose its delay, of up to days
        }
        if (peer != null) {
            host.claims.release(peer, ctx.channel());
        }
    }

    private void settle() {
        if (unproven) {
            unproven = false;
            host.unproven.remove(this);
        }
    }

    @Override
    @Nullable NodeId speaker() {
        return peer;
    }

    @Override
    @Nullable NodeId other() {
        return peer;
    }

    @Override
    boolean settled() {
        return !unproven;
    }

    @Override
    String refusalKey(NodeId node) {
        return "from " + node;
    }
}
