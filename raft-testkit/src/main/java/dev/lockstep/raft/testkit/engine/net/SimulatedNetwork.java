package dev.lockstep.raft.testkit.engine.net;

import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.Lane;
import dev.lockstep.raft.spi.LinkDelay;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.net.NetworkFaults;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import dev.lockstep.raft.transport.netty.WireFrames;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the network between hosts, with at most one connection per pair. Hosts do not notice a
 * cut link immediately: messages are dropped until a keepalive timeout closes the connection.
 * Reconnection is then retried until both directions work.
 *
 * <p>This class is not thread-safe.
 */
public final class SimulatedNetwork {
    private static final long MILLI = 1_000_000;
    private static final long MAX_KEEPALIVE_NANOS = 3_000 * MILLI;
    private static final long MAX_REDIAL_NANOS = 300 * MILLI;
    private static final long MAX_RESET_NANOS = 2 * MILLI;
    private static final long MIN_BACKOFF_NANOS = 25 * MILLI;

    /**
     * Limits on messages in flight per link and lane. The non-control limit is low to exercise
     * backpressure.
     */
    private static final int MAX_CONTROL = 4096;

    private static final int MAX_OTHERS = 32;

    private final VirtualTime time;
    private final SeededRandom random;
    private final MessageCodec codec;
    private final Map<Link, Wire> wires = new HashMap<>();
    private final Map<NodeId, SimulatedTransport> started = new TreeMap<>();
    private NetworkFaults faults = NetworkFaults.NONE;
    private Consumer<Envelope> watch = envelope -> {};
    private Predicate<Message> mayRepeat = message -> true;
    private @Nullable WireFrames frames;
    private long defaultBytesPerSecond;
    private int payloadScale = 1;
    private long sent;
    private long dropped;
    private long duplicated;
    private long connections;

    public SimulatedNetwork(VirtualTime time, MessageCodec codec) {
        this.time = time;
        this.random = time.random().fork("network");
        this.codec = codec;
    }

    /**
     * Creates the transport for one process of a host.
     *
     * @param lendsLoop whether the host shares the loop that receives messages, as it shares the
     *     production transport's I/O thread; otherwise messages arrive as if from another thread
     */
    public SimulatedTransport transport(NodeId node, SimulatedProcess process, boolean lendsLoop) {
        return new SimulatedTransport(this, node, process, lendsLoop);
    }

    /** Sets the latency and fault probabilities of all links. */
    public void setFaults(NetworkFaults now) {
        faults = now;
    }

    /** Sets the bandwidth of each direction of every link; 0, the default, is unlimited. */
    public void setBandwidth(long bytesPerSecond) {
        defaultBytesPerSecond = checkBandwidth(bytesPerSecond);
        wires.values().forEach(wire -> wire.bytesPerSecond = bytesPerSecond);
    }

    /**
     * Sets the bandwidth of one direction; 0 is unlimited. It is no fault, so {@link #mendAll}
     * keeps it.
     */
    public void setBandwidth(NodeId from, NodeId to, long bytesPerSecond) {
        wire(new Link(from, to)).bytesPerSecond = checkBandwidth(bytesPerSecond);
    }

    /**
     * Makes each byte of a command or snapshot use the bandwidth of {@code factor} bytes, so that
     * small payloads can represent large ones. Headers are not scaled. The default is 1.
     */
    public void setPayloadScale(int factor) {
        if (factor < 1) {
            throw new IllegalArgumentException("payload scale must be at least 1: " + factor);
        }
        payloadScale = factor;
    }

    private static long checkBandwidth(long bytesPerSecond) {
        if (bytesPerSecond < 0) {
            throw new IllegalArgumentException(
                    "bandwidth must be positive, or 0 for unlimited: " + bytesPerSecond);
        }
        return bytesPerSecond;
    }

    /** Restricts duplication to messages that match the predicate. */
    public void repeatOnly(Predicate<Message> messages) {
        mayRepeat = messages;
    }

    /** Sets the observer of all sent messages that are not dropped immediately. */
    public void watch(Consumer<Envelope> watcher) {
        watch = watcher;
    }

    /** Drops all messages in one direction. Cuts nest: each needs its own call to {@link #mend}. */
    public void cut(NodeId from, NodeId to) {
        Link link = new Link(from, to);
        wire(link).cuts++;
        time.recent().note(() -> "network: cut " + link);
        time.after(
                random.nextLong(MAX_KEEPALIVE_NANOS),
                "keepalive",
                () -> {
                    if (wire(link).isCut()) {
                        disconnect(from, to, "keepalive");
                    }
                });
    }

    /** Undoes one {@link #cut} in the given direction. */
    public void mend(NodeId from, NodeId to) {
        Wire wire = wire(new Link(from, to));
        wire.cuts = Math.max(0, wire.cuts - 1);
    }

    /** Cuts both directions between the two sides. */
    public void partition(Collection<NodeId> side, Collection<NodeId> other) {
        for (NodeId a : side) {
            for (NodeId b : other) {
                cut(a, b);
                cut(b, a);
            }
        }
    }

    /**
     * Resets the connection between two hosts, which then reconnect.
     *
     * @param why the reason to record in the recent events
     */
    public void disconnect(NodeId a, NodeId b, String why) {
        SimulatedTransport left = started.get(a);
        SimulatedTransport right = started.get(b);
        time.recent()
                .note(() -> "network: connection between " + a + " and " + b + " closed: " + why);
        if (left != null) {
            left.disconnected(b);
        }
        if (right != null) {
            right.disconnected(a);
        }
        if (left != null && right != null) {
            dial(left, right);
        }
    }

    /** Sets a link's extra latency; 0 restores normal speed. */
    public void slow(NodeId from, NodeId to, long extraNanos) {
        wire(new Link(from, to)).slownessNanos = extraNanos;
    }

    /**
     * Holds back messages sent from now on until the given time has passed, without dropping them.
     *
     * @param from the first lane to hold back; more urgent lanes overtake it, as on a slow socket
     */
    public void clog(NodeId sender, NodeId to, Lane from, long nanos) {
        Link link = new Link(sender, to);
        time.recent().note(() -> "network: " + link + " is clogged from lane " + from);
        for (Lane lane : Lane.values()) {
            if (lane.compareTo(from) >= 0) {
                wire(link).of(lane).cloggedUntilNanos = time.now() + nanos;
            }
        }
    }

    /** Heals every cut, clogged and slow link. The probabilities from {@link #setFaults} remain. */
    public void mendAll() {
        for (Wire wire : wires.values()) {
            wire.cuts = 0;
            wire.slownessNanos = 0;
            for (Lane lane : Lane.values()) {
                wire.of(lane).cloggedUntilNanos = 0;
            }
        }
        time.recent().note(() -> "network: all links healed");
    }

    public NetworkFigures figures() {
        return new NetworkFigures(sent, dropped, duplicated, connections);
    }

    void started(SimulatedTransport transport) {
        started.put(transport.node(), transport);
        for (SimulatedTransport other : started.values()) {
            if (other != transport) {
                dial(transport, other);
            }
        }
    }

    /**
     * Resets the connections of a closed or crashed transport. Across a cut link the peer notices
     * only at its keepalive timeout.
     */
    void ended(SimulatedTransport transport) {
        transport.closeThrottled();
        if (started.get(transport.node()) != transport) {
            return;
        }
        started.remove(transport.node());
        for (SimulatedTransport other : started.values()) {
            boolean lost = wire(new Link(transport.node(), other.node())).isCut();
            long delay = random.nextLong(lost ? MAX_KEEPALIVE_NANOS : MAX_RESET_NANOS);
            time.after(delay, "reset", () -> other.disconnectedFrom(transport));
            long backoff = MIN_BACKOFF_NANOS + random.nextLong(MIN_BACKOFF_NANOS);
            Runnable redial = () -> reportClosedPort(other, transport.node());
            time.after(delay + MAX_RESET_NANOS, "redial", redial);
            time.after(delay + backoff, "redial", redial);
        }
    }

    private void reportClosedPort(SimulatedTransport dialer, NodeId peer) {
        Link link = new Link(dialer.node(), peer);
        if (started.get(dialer.node()) == dialer
                && !started.containsKey(peer)
                && !wire(link).isCut()
                && !wire(link.back()).isCut()) {
            dialer.notListening(peer);
        }
    }

    ThrottledConnection throttle(Wire wire, MemoryBudget budget) {
        Wire back = wire(wire.link.back());
        return new ThrottledConnection(
                time,
                wire,
                budget,
                () -> 2 * latencyNanos() + wire.slownessNanos + back.slownessNanos);
    }

    private long latencyNanos() {
        long least = faults.minLatencyNanos();
        return least + random.nextLong(faults.maxLatencyNanos() - least + 1);
    }

    LinkDelay delay(@Nullable ThrottledConnection in, @Nullable ThrottledConnection out) {
        return new LinkDelay(
                in == null ? 0 : in.receiveDelay.nanos(time.now()),
                out == null ? 0 : out.window.delayNanos(time.now()),
                out == null ? 0 : out.window.logBacklogNanos(time.now()));
    }

    boolean hasCapacity(SimulatedTransport from, Wire wire, Message message) {
        ThrottledConnection throttled = from.throttled(wire);
        Lane lane = Lane.of(message);
        if (throttled != null
                ? throttled.hasCapacity(lane)
                : wire.of(lane).inFlight < (lane == Lane.CONTROL ? MAX_CONTROL : MAX_OTHERS)) {
            return true;
        }
        time.sometimes().hit("send refused: lane " + lane + " is full");
        return false;
    }

    void carry(SimulatedTransport from, Wire wire, Envelope envelope) {
        sent++;
        Message message = envelope.message();
        time.trace().add(message.getClass().getName().hashCode() + message.term());
        if (wire.isCut() || random.happens(faults.dropChance())) {
            dropped++;
            time.sometimes().hit("message lost");
            time.recent().note(() -> wire.link + " lost " + message);
            return;
        }
        time.recent().sent(wire.link.from(), wire.link.to(), envelope);
        watch.accept(envelope);
        SimulatedTransport target = started.get(wire.link.to());
        ThrottledConnection throttled = from.throttled(wire);
        if (throttled == null) {
            transmitted(from, target, wire, envelope);
            return;
        }
        if (frames == null) {
            frames = new WireFrames(MemberCapabilities.CURRENT_LEVEL);
        }
        long bytes = frames.size(envelope);
        throttled.send(
                Lane.of(message),
                bytes + (payloadScale - 1) * PayloadBytes.of(message),
                bytes,
                () -> transmitted(from, target, wire, envelope));
    }

    private void transmitted(
            SimulatedTransport from,
            @Nullable SimulatedTransport target,
            Wire wire,
            Envelope envelope) {
        post(from, target, wire, envelope);
        if (random.happens(faults.duplicateChance()) && mayRepeat.test(envelope.message())) {
            duplicated++;
            time.sometimes().hit("message duplicated");
            post(from, target, wire, envelope);
        }
    }

    private void post(
            SimulatedTransport from,
            @Nullable SimulatedTransport target,
            Wire wire,
            Envelope envelope) {
        Wire.LaneState lane = wire.of(Lane.of(envelope.message()));
        long arrival =
                Math.max(time.now(), lane.cloggedUntilNanos) + latencyNanos() + wire.slownessNanos;
        if (random.happens(faults.reorderChance())) {
            time.sometimes().hit("message reordered");
            arrival += random.nextLong(faults.maxReorderNanos());
        } else {
            arrival = Math.max(arrival, lane.lastArrivalNanos + 1);
            lane.lastArrivalNanos = arrival;
        }
        lane.inFlight++;
        time.at(arrival, "deliver", from.number(), () -> arrive(from, target, wire, envelope));
    }

    private void arrive(
            SimulatedTransport from,
            @Nullable SimulatedTransport target,
            Wire wire,
            Envelope envelope) {
        wire.of(Lane.of(envelope.message())).inFlight--;
        SimulatedTransport now = started.get(wire.link.to());
        boolean sameConnection = now == target && now != null && now.isConnectedTo(from);
        if (now != null && (faults.outlivesConnections() || sameConnection)) {
            time.recent().arrived(wire.link.from(), wire.link.to(), envelope);
            now.deliver(codec.roundTrip(trimmed(envelope), wire.link.to()));
        } else {
            dropped++;
        }
    }

    private Envelope trimmed(Envelope envelope) {
        if (envelope.message() instanceof AppendEntries append
                && !append.entries().isEmpty()
                && random.happens(faults.trimChance())) {
            int kept = random.nextInt(append.entries().size());
            time.sometimes().hit("append trimmed");
            return new Envelope(
                    envelope.group(),
                    envelope.from(),
                    new AppendEntries(
                            append.term(),
                            append.previous(),
                            List.copyOf(append.entries().subList(0, kept)),
                            append.commit()));
        }
        return envelope;
    }

    private void dial(SimulatedTransport a, SimulatedTransport b) {
        time.after(
                random.nextLong(MAX_REDIAL_NANOS),
                "dial",
                () -> {
                    if (started.get(a.node()) != a
                            || started.get(b.node()) != b
                            || a.isConnectedTo(b)) {
                        return;
                    }
                    Link link = new Link(a.node(), b.node());
                    if (wire(link).isCut() || wire(link.back()).isCut()) {
                        dial(a, b);
                    } else if (a.accepts(b) && b.accepts(a)) {
                        connections++;
                        time.recent()
                                .note(
                                        () ->
                                                "network: "
                                                        + a.node()
                                                        + " and "
                                                        + b.node()
                                                        + " are connected");
                        a.connected(b);
                        b.connected(a);
                    }
                });
    }

    Wire wire(Link link) {
        return wires.computeIfAbsent(link, key -> new Wire(key, defaultBytesPerSecond));
    }
}
