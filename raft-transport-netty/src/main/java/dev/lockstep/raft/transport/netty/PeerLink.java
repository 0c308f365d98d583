package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.PeerResolver;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The way to one peer: dialled, used while it holds, dialled again. Touched on the loop only, but
 * for {@link #send}.
 */
final class PeerLink implements DialledConnection.Owner {
    private static final Logger LOG = PeerConnection.LOG;

    /** Reasons why it can't be reached, until it is. */
    private static final int MOST_TOLD = 8;

    private static final String NO_ANSWER = "no name server has answered yet";

    private final LocalHost host;
    private final NodeId peer;
    private final Whereabouts whereabouts;
    private final Bootstrap bootstrap;
    private final Executor lookups;
    private final PeerResolver resolver;
    private final NameLookup lookup;
    private final Consumer<List<PeerAddress>> onOthers;

    /** Whether the current dial goes to an address that the resolver did not supply. */
    private boolean guessed;

    private boolean reachedSelf;
    private boolean ended;
    private @Nullable PeerAddress dialled; // last
    private @Nullable InetSocketAddress dialledAt;

    /** Where it has proven itself last: it may still be there while no name server answers. */
    private @Nullable Reached reached;

    private long provenNanos;
    private long backoffNanos;

    /** Whether the last connection ended as soon as it was there, and may do so again. */
    private boolean endedEarly;

    /** Whether a thread still looks up where it is. */
    private boolean looksUp;

    /** When that has taken too long; null while there is no other place to dial. */
    private @Nullable Future<?> lookupTimeout;

    /** What was found out too late for one dial, and is for the next. */
    private @Nullable Runnable foundLate;

    private @Nullable String notFound; // why, at the last dial
    private final Set<String> toldFailures = new HashSet<>();
    private @Nullable Future<?> redial;
    private @Nullable Channel channel;
    private volatile @Nullable OutboundQueue queue;
    private @Nullable Keepalive keepalive;
    private @Nullable Future<?> keepaliveTicks;

    private record Reached(PeerAddress place, InetSocketAddress at) {}

    /**
     * @param bootstrap makes the connections; no handler set
     * @param lookups runs what may wait for a name server
     * @param resolver says where the user thinks that the peer is
     * @param onOthers hears where the peer reaches others
     */
    PeerLink(
            LocalHost host,
            NodeId peer,
            Bootstrap bootstrap,
            Executor lookups,
            PeerResolver resolver,
            NameLookup lookup,
            Consumer<List<PeerAddress>> onOthers) {
        this.host = host;
        this.peer = peer;
        this.whereabouts = new Whereabouts(peer);
        this.bootstrap = bootstrap;
        this.lookups = lookups;
        this.resolver = resolver;
        this.lookup = lookup;
        this.onOthers = onOthers;
        this.backoffNanos = host.options.minBackoff().toNanos();
    }

    boolean send(Envelope envelope) {
        OutboundQueue to = queue;
        return to != null && to.offer(envelope);
    }

    void flush() {
        OutboundQueue to = queue;
        if (to != null) {
            to.flush();
        }
    }

    void dial() {
        redial = null;
        Runnable found = foundLate;
        if (found != null) {
            foundLate = null;
            found.run();
            return;
        }
        if (looksUp) {
            notFound(NO_ANSWER); // and a second thread would hang like the first
            return;
        }
        Whereabouts.Search search = whereabouts.next();
        try {
            boolean isPlaced = host.place != null;
            lookups.execute(() -> lookUp(search, isPlaced));
        } catch (RejectedExecutionException e) {
            notFound("no thread could look up where it is: " + e.getMessage());
            return;
        }
        looksUp = true;
        if (reached != null) {
            long patienceNanos = host.options.connectTimeout().toNanos();
            lookupTimeout =
                    host.loop.schedule(
                            () -> notFound(NO_ANSWER), patienceNanos, TimeUnit.NANOSECONDS);
        }
    }

    private void lookUp(Whereabouts.Search search, boolean isPlaced) {
        PeerAddress own = isPlaced ? null : ownPlace();
        Runnable next = find(search);
        try {
            host.loop.execute(
                    () -> {
                        host.place = own == null ? host.place : own;
                        lookedUp(next);
                    });
        } catch (RejectedExecutionException e) {
            LOG.trace("{}: closed while it looked up {}", host.self.node(), peer);
        }
    }

    private void lookedUp(Runnable next) {
        looksUp = false;
        boolean isLate = lookupTimeout != null && !lookupTimeout.cancel(false);
        lookupTimeout = null;
        if (isLate) { // so it was dialled where it was last
            foundLate = next;
        } else {
            next.run();
        }
    }

    /** What to do on the loop with what was found out. */
    private Runnable find(Whereabouts.Search search) {
        try {
            Whereabouts.Found found = search.place(resolver);
            try {
                InetSocketAddress where = search.lookUp(found, lookup);
                return () -> {
                    took(found);
                    notFound = null;
                    connect(found.place(), where);
                };
            } catch (IOException e) {
                return () -> {
                    took(found);
                    notFound(NameLookup.failure(found.place(), e));
                };
            }
        } catch (Throwable e) { // a resolver is the user's, and nobody else would dial again
            return () -> notFound(String.valueOf(e.getMessage()));
        }
    }

    /** This host's entry may come after its start, and who doesn't know it dials it back there. */
    private @Nullable PeerAddress ownPlace() {
        NodeId self = host.self.node();
        try {
            PeerAddress own = resolver.resolve(self);
            return own != null && own.node().equals(self) ? own : null;
        } catch (Throwable e) { // as above: the dial must go on
            LOG.debug("{}: can't find out where others reach it", self, e);
            return null;
        }
    }

    private void notFound(String why) {
        Reached last = reached;
        if (last == null) {
            failed(why);
        } else {
            notFound = why;
            guessed = true;
            connect(last.place, last.at); // and whoever is there now must prove that it is the peer
        }
    }

    private void took(Whereabouts.Found found) {
        whereabouts.took(found);
        dialled = found.place();
        guessed = found.guessed();
    }

    private void connect(PeerAddress place, InetSocketAddress where) {
        if (isOver()) {
            return;
        }
        dialled = place;
        dialledAt = where;
        reachedSelf = false;
        host.warnIfUnreachableFrom(where);
        DialledConnection connection = new DialledConnection(host, peer, this);
        ChannelFuture connecting =
                bootstrap
                        .clone()
                        .handler(
                                new ChannelInitializer<>() {
                                    @Override
                                    protected void initChannel(Channel opened) {
                                        host.secure(opened, true);
                                        opened.pipeline().addLast(connection);
                                    }
                                })
                        .connect(where);
        // One that got no socket can't be closed.
        channel = connecting.cause() == null ? connecting.channel() : null;
        connecting.addListener(
                done -> {
                    if (done.isSuccess()) {
                        connecting.channel().closeFuture().addListener(closed -> lost(connection));
                    } else { // without a socket this is a thread of Netty's own
                        host.onLoop(() -> failed(String.valueOf(done.cause().getMessage())));
                    }
                });
    }

    @Override
    public void proven(Channel proven, List<PeerAddress> others) {
        LOG.info("{}: connected to {}", host.self.node(), dialled);
        whereabouts.found();
        foundLate = null;
        toldFailures.clear();
        provenNanos = System.nanoTime();
        if (dialled != null && dialledAt != null) {
            reached = new Reached(dialled, dialledAt);
        }
        OutboundQueue opened = new OutboundQueue(proven, host.options);
        queue = opened;
        Keepalive watch = new Keepalive(opened, host.options.keepaliveTimeout());
        keepalive = watch;
        long everyNanos = host.options.keepaliveInterval().toNanos();
        keepaliveTicks =
                host.loop.scheduleWithFixedDelay(
                        () -> tick(watch, proven), everyNanos, everyNanos, TimeUnit.NANOSECONDS);
        host.receiver.connected(peer);
        onOthers.accept(others);
    }

    private void tick(Keepalive watch, Channel watched) {
        if (watch.tick(System.nanoTime())) {
            host.tally.keepaliveTimeouts.increment();
            LOG.warn(
                    "{}: {} doesn't answer any more; its connection is closed and dialled again",
                    host.self.node(),
                    dialled);
            PeerConnection.close(watched);
        }
    }

    @Override
    public void pong() {
        if (keepalive != null) {
            keepalive.pong();
        }
    }

    /**
     * Records that the current dial arrived at this host.
     *
     * @return true if the address was a guess, and so no configuration error
     */
    boolean dismissSelfDial() {
        reachedSelf = guessed;
        return guessed;
    }

    Whereabouts whereabouts() {
        return whereabouts;
    }

    /**
     * Where it is reached, or where it or somebody else said that it is; null as long as nobody
     * did.
     */
    @Nullable PeerAddress place() {
        return queue != null ? dialled : whereabouts.told();
    }

    /**
     * The peer has just shown that it is there, so a wait for the next dial would be wasted, unless
     * it is for the connection's own sake.
     */
    void nudge() {
        if (redial != null && !endedEarly && redial.cancel(false)) {
            dial();
        }
    }

    private void lost(DialledConnection connection) {
        channel = null;
        OutboundQueue closed = queue;
        if (closed != null) {
            queue = null;
            keepalive = null;
            closed.discard();
            if (keepaliveTicks != null) {
                keepaliveTicks.cancel(false);
            }
            if (host.closed) {
                return;
            }
            // One that a message of this host ends is dialled ever less often, like one that fails:
            // what it ended for is sent again.
            boolean again = endedEarly;
            long livedNanos = System.nanoTime() - provenNanos;
            endedEarly = livedNanos < host.options.maxBackoff().toNanos();
            if (!again || !endedEarly) {
                backoffNanos = host.options.minBackoff().toNanos();
            }
            LOG.info("{}: lost the connection to {}", host.self.node(), dialled);
            host.receiver.disconnected(peer);
        } else if (!isOver() && reachedSelf) {
            tell("this guessed address leads back to this host");
        } else if (!isOver() && !connection.isRefused()) {
            tell("the connection ended before its handshake, as when another program has the port");
        }
        if (!isOver()) {
            dialLater();
        }
    }

    private void failed(String reason) {
        channel = null;
        endedEarly = false;
        if (!isOver()) {
            tell(reason);
            dialLater();
        }
    }

    /** Once for each reason, of which each place may have its own. */
    private void tell(String reason) {
        String why = notFound == null ? reason : notFound + "; where it was last: " + reason;
        if (toldFailures.size() < MOST_TOLD && toldFailures.add(why)) {
            LOG.info(
                    "{}: can't reach {}, and keeps trying: {}",
                    host.self.node(),
                    dialled == null ? peer : dialled,
                    why);
        }
    }

    private void dialLater() {
        long waitNanos = backoffNanos - ThreadLocalRandom.current().nextLong(backoffNanos / 2 + 1);
        backoffNanos = Math.min(backoffNanos * 2, host.options.maxBackoff().toNanos());
        redial = host.loop.schedule(this::dial, waitNanos, TimeUnit.NANOSECONDS);
    }

    private boolean isOver() {
        return ended || host.closed;
    }

    void close() {
        ended = true;
        if (redial != null) {
            redial.cancel(false);
        }
        if (channel != null) {
            PeerConnection.close(channel);
        }
    }

    NodeId peer() {
        return peer;
    }
}
