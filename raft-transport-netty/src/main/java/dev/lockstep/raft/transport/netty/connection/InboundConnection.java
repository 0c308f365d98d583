package dev.lockstep.raft.transport.netty.connection;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.FileDescriptors;
import dev.lockstep.raft.spi.Lane;
import dev.lockstep.raft.transport.netty.codec.Frame;
import dev.lockstep.raft.transport.netty.codec.HandshakeFrames;
import dev.lockstep.raft.transport.netty.flow.ReceiveDelay;
import dev.lockstep.raft.transport.netty.platform.TransportLog;
import io.netty.channel.ChannelHandlerContext;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A connection that a peer dialled. It receives the peer's messages, and sends only handshake
 * responses and pongs.
 */
final class InboundConnection extends PeerConnection {
    /**
     * Limits concurrent handshakes, so that idle connections can neither exhaust file descriptors
     * nor lock peers out. At the limit, the address with the most pending handshakes loses its
     * oldest one.
     */
    private static final int MAX_PENDING_HANDSHAKES = 256;

    /** The limit while only the reserve of file descriptors is left. */
    private static final int MIN_PENDING_HANDSHAKES = 16;

    /** The number of its own keepalive intervals after which a silent peer is presumed dead. */
    private static final int IDLE_INTERVALS = 5;

    /** The largest interval that {@code NettyOptions} allows. */
    private static final long MAX_INTERVAL_MILLIS = TimeUnit.DAYS.toMillis(1);

    static final byte[] PONG = HandshakeFrames.encode(Frame.Signal.PONG);
    private static final byte[] PROBE_ACK = HandshakeFrames.encode(Frame.Signal.PROBE_ACK);

    private final PeerLinks links;
    private final FragmentReader fragments;
    private final ReadThrottle throttle;
    private final ReceiveDelay delay = new ReceiveDelay(System.nanoTime());
    private String from = "";
    private @Nullable NodeId peer;
    private boolean helloReceived;
    private boolean isUsed;
    private boolean handshaking;
    private boolean received;
    private boolean receivedControl;
    private boolean droppedBefore;
    private boolean wasIdle;
    private long idleTimeoutNanos;

    /** The next idle check; null until the handshake succeeds. */
    private @Nullable Future<?> idleCheck;

    /**
     * @param links notified of each peer that completes the handshake, so that it can be dialled
     *     back
     */
    InboundConnection(ConnectionContext host, PeerLinks links) {
        super(host, HandshakeFrames.magic());
        this.links = links;
        this.throttle = new ReadThrottle(host);
        this.fragments = new FragmentReader(this, host.options.maxFrameBytes());
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        if (host.closed || host.isCopy) {
            host.counters.connectionsRefused.increment();
            disconnect(ctx);
            return;
        }
        int pending = host.pendingHandshakes.size();
        if (pending >= MAX_PENDING_HANDSHAKES
                || (pending >= MIN_PENDING_HANDSHAKES && !FileDescriptors.admitConnection())) {
            Map.Entry<InboundConnection, ChannelHandlerContext> excess = evictionCandidate();
            host.counters.connectionsRefused.increment();
            excess.getKey().disconnect(excess.getValue());
            excess.getKey().finishHandshake();
        }
        from = remote(ctx.channel());
        host.pendingHandshakes.put(this, ctx);
        handshaking = true;
        expectHandshake(ctx);
    }

    private Map.Entry<InboundConnection, ChannelHandlerContext> evictionCandidate() {
        Map<String, Integer> counts = new HashMap<>();
        host.pendingHandshakes.keySet().forEach(each -> counts.merge(each.from, 1, Integer::sum));
        Integer most = Collections.max(counts.values());
        return host.pendingHandshakes.entrySet().stream()
                .filter(each -> most.equals(counts.get(each.getKey().from)))
                .findFirst()
                .orElseThrow();
    }

    /** Returns whether the peer has sent more than its part of the handshake. */
    boolean isUsed() {
        return isUsed;
    }

    @Override
    boolean handle(ChannelHandlerContext ctx, Frame frame) {
        isUsed = helloReceived && !(frame instanceof Frame.Refusal);
        if (frame instanceof Frame.Data carried) {
            // The decoder refuses envelopes before the handshake.
            host.counters.framesReceived.increment();
            received = true;
            receivedControl |= Lane.of(carried.envelope().message()) == Lane.CONTROL;
            host.receiver.received(carried.envelope());
            return true;
        }
        if (frame instanceof Frame.Run run) {
            host.counters.framesReceived.add(run.envelopes().size());
            received = true;
            host.receiver.receivedRun(run.envelopes());
            return true;
        }
        if (peer == null) {
            if (frame instanceof Frame.Hello hello && !helloReceived) {
                helloReceived = true;
                onHello(ctx, hello);
                return true;
            }
            return false;
        }
        if (fragments.isReading() && !(frame instanceof Frame.Unknown)) {
            return false; // fragments carry only envelopes
        }
        if (frame instanceof Frame.Fragment fragment) {
            fragments.read(ctx, fragment);
            return true;
        }
        if (frame == Frame.Signal.PROBE && ctx.channel().isWritable()) {
            write(ctx, PROBE_ACK);
            return true;
        }
        if (frame == Frame.Signal.PING) {
            receivedControl = true;
            if (!ctx.channel().isWritable()) {
                return false; // the peer sends pings but does not read the pongs
            }
            write(ctx, PONG);
            host.refusals.forget(refusalKey(peer)); // the peer accepted the HelloAck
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

    private void onHello(ChannelHandlerContext ctx, Frame.Hello hello) {
        Fault fault = verifyCertificate(ctx, hello.host());
        if (fault == null && hello.host().equals(host.self)) {
            PeerLink link = links.to(hello.target());
            if (link != null && link.dismissSelfDial()) {
                finishHandshake();
                disconnect(ctx);
                return;
            }
        }
        if (fault == null) {
            fault = verifyRelease(ctx, hello.host(), hello.release());
        }
        if (fault == null) {
            fault = host.handshake.faultOf(hello, remote(ctx.channel()));
        }
        if (fault != null) {
            finishHandshake();
            refuse(ctx, null, hello.host().node(), fault);
            return;
        }
        verifyBoot(ctx, hello.host(), conflict -> onBootVerified(ctx, hello, conflict));
    }

    private void onBootVerified(
            ChannelHandlerContext ctx, Frame.Hello hello, @Nullable Fault conflict) {
        finishHandshake();
        NodeId node = hello.host().node();
        Fault fault = conflict;
        if (fault == null) {
            fault = host.claims.claimInbound(hello.host(), ctx.channel(), remote(ctx.channel()));
        }
        if (fault != null) {
            refuse(ctx, node, node, fault);
            return;
        }
        peer = node;
        host.receiveDelays.put(node, delay);
        raiseLimit(host.options.maxFrameBytes());
        reuseArray();
        chargeTo(host.memory);
        fragments.reuseArray();
        fragments.chargeTo(host.memory);
        int version = Math.min(hello.maxVersion(), HandshakeValidator.MAX_VERSION);
        Frame.HelloAck ack =
                new Frame.HelloAck(
                        version,
                        host.self,
                        hello.challenge(),
                        links.addresses(node),
                        RaftHost.libraryVersion(),
                        MemberCapabilities.CURRENT_LEVEL);
        write(ctx, checksummed(ctx, HandshakeFrames.encode(ack)));
        startBlocks(ctx);
        ctx.flush();
        idleTimeoutNanos =
                TimeUnit.MILLISECONDS.toNanos(
                                Math.min(MAX_INTERVAL_MILLIS, Math.max(0, hello.keepaliveMillis())))
                        * IDLE_INTERVALS;
        idleTimeoutNanos = Math.max(host.options.keepaliveTimeout().toNanos(), idleTimeoutNanos);
        scheduleIdleCheck(ctx, idleTimeoutNanos);
        links.onInboundHandshake(node, hello.address(), ctx.channel().remoteAddress());
    }

    private void scheduleIdleCheck(ChannelHandlerContext ctx, long delayNanos) {
        idleCheck =
                host.loop.schedule(
                        () -> {
                            if (ctx.channel().isActive()) {
                                checkIdle(ctx);
                            }
                        },
                        delayNanos,
                        TimeUnit.NANOSECONDS);
    }

    /** Closes an idle connection, so that a dead host does not keep its node id claimed. */
    private void checkIdle(ChannelHandlerContext ctx) {
        long restNanos = lastReadNanos() + idleTimeoutNanos - System.nanoTime();
        if (restNanos > 0) {
            wasIdle = false;
            scheduleIdleCheck(ctx, restNanos);
        } else if (!wasIdle) {
            // Check twice: after a pause of this process, pings may be unread in the socket.
            wasIdle = true;
            scheduleIdleCheck(ctx, idleTimeoutNanos / IDLE_INTERVALS);
        } else {
            host.counters.keepaliveTimeouts.increment();
            TransportLog.LOG.warn(
                    "{}: keepalive timeout on the connection from {}; closing it",
                    host.self.node(),
                    peer);
            disconnect(ctx);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        super.channelRead(ctx, message);
        if (peer != null) {
            throttle.afterRead(ctx.channel());
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        boolean isDelayed = delay.read(receivedControl || peer == null, System.nanoTime());
        receivedControl = false;
        if (isDelayed && !isStopped() && ctx.channel().isWritable()) {
            write(ctx, PONG); // the peer's ping may be waiting behind the bulk data
        }
        ctx.flush();
        if (received) {
            received = false;
            host.receiver.endOfBatch();
        }
    }

    private void dropped(Frame.Unknown unknown) {
        host.counters.unknownDropped.increment();
        if (!droppedBefore) {
            droppedBefore = true;
            TransportLog.LOG.warn(
                    "{}: dropped {} from {}, which may run a newer version. Further "
                            + "drops on this connection are only counted",
                    host.self.node(),
                    LogText.escape(unknown.what()),
                    peer);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        stop(); // frees a partial frame, which a pending timer would keep reachable
        fragments.stop();
        finishHandshake();
        if (idleCheck != null) {
            idleCheck.cancel(false); // the peer chose the delay, which may be days
        }
        if (peer != null) {
            host.claims.release(peer, ctx.channel());
            host.receiveDelays.remove(peer, delay);
        }
    }

    private void finishHandshake() {
        if (handshaking) {
            handshaking = false;
            host.pendingHandshakes.remove(this);
        }
    }

    @Override
    @Nullable NodeId sender() {
        return peer;
    }

    @Override
    @Nullable NodeId peer() {
        return peer;
    }

    @Override
    boolean isHandshakeFinished() {
        return !handshaking;
    }

    @Override
    String refusalKey(NodeId node) {
        return "from " + node;
    }
}
