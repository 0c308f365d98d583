package dev.lockstep.raft.testkit.engine.net;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Lane;
import dev.lockstep.raft.spi.LinkDelay;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.testkit.engine.SimulatedLoop;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.transport.netty.flow.LaneMemory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Connects one process of a host to a {@link SimulatedNetwork}. This class is not thread-safe. */
public final class SimulatedTransport implements Transport {
    private final SimulatedNetwork network;
    private final NodeId node;
    private final SimulatedProcess process;
    private final SimulatedLoop loop;
    private final boolean lendsLoop;

    /** The connected peers, as the network sees them. */
    private final Map<NodeId, SimulatedTransport> connected = new TreeMap<>();

    /**
     * The connected peers, as the host sees them; lags {@link #connected} by the queued
     * notifications.
     */
    private final Set<NodeId> announced = new HashSet<>();

    private final Map<NodeId, Wire> wires = new HashMap<>();
    private final Map<NodeId, ThrottledConnection> throttled = new HashMap<>();
    private final List<Queued> outbox = new ArrayList<>();
    private final List<Envelope> inbox = new ArrayList<>();
    private @Nullable HostIdentity identity;
    private @Nullable Receiver receiver;
    private @Nullable MemoryBudget budget;

    SimulatedTransport(
            SimulatedNetwork network, NodeId node, SimulatedProcess process, boolean lendsLoop) {
        this.network = network;
        this.node = node;
        this.process = process;
        this.lendsLoop = lendsLoop;
        this.loop = process.loop("net");
        process.atDeath(() -> network.ended(this));
    }

    @Override
    public void start(HostIdentity self, Peers peers, Receiver to) {
        identity = self;
        receiver = to;
        budget = to.memory();
        to.linkDelays(this::delay);
        network.started(this);
    }

    @Override
    public boolean connectUnlisted(NodeId peer) {
        return true; // the network connects all hosts
    }

    @Override
    public @Nullable EventLoop loop() {
        return lendsLoop ? loop : null;
    }

    @Override
    public boolean send(NodeId to, Envelope envelope) {
        if (!announced.contains(to) || !network.hasCapacity(this, wire(to), envelope.message())) {
            return false;
        }
        ThrottledConnection connection = throttled.get(to);
        Lane lane = Lane.of(envelope.message());
        LaneMemory memory =
                connection == null || lane == Lane.CONTROL ? null : connection.memory(lane);
        if (memory != null) { // until the flush, so that one batch cannot overfill the lane
            memory.charge(PayloadBytes.of(envelope.message()));
        }
        outbox.add(new Queued(wire(to), envelope, memory));
        return true;
    }

    @Override
    public List<X509Certificate> trustedAuthorities() {
        return List.of();
    }

    @Override
    public void flush() {
        if (process.alive()) {
            for (int i = 0; i < outbox.size(); i++) {
                network.carry(this, outbox.get(i).wire, outbox.get(i).envelope);
            }
        }
        for (Queued queued : outbox) {
            if (queued.memory != null) {
                queued.memory.release(PayloadBytes.of(queued.envelope.message()));
            }
        }
        outbox.clear();
    }

    @Override
    public void close() {
        receiver = null;
        network.ended(this);
        loop.close();
    }

    private Wire wire(NodeId to) {
        return wires.computeIfAbsent(to, n -> network.wire(new Link(node, n)));
    }

    /** Returns the connection on a wire, or null if it is closed or has never been limited. */
    @Nullable ThrottledConnection throttled(Wire wire) {
        NodeId peer = wire.link.to();
        return wire.bytesPerSecond > 0 && connected.containsKey(peer)
                ? throttled.computeIfAbsent(
                        peer, key -> network.throttle(wire, Objects.requireNonNull(budget)))
                : throttled.get(peer);
    }

    void closeThrottled() {
        throttled.values().forEach(ThrottledConnection::close);
    }

    private LinkDelay delay(NodeId peer) {
        SimulatedTransport other = connected.get(peer);
        return other == null
                ? LinkDelay.NONE
                : network.delay(other.throttled.get(node), throttled.get(peer));
    }

    NodeId node() {
        return node;
    }

    int number() {
        return process.number();
    }

    boolean isConnectedTo(SimulatedTransport other) {
        return connected.get(other.node) == other;
    }

    /** Performs this side's handshake check. A refusal is reported to both sides. */
    boolean accepts(SimulatedTransport other) {
        HostIdentity mine = identity;
        HostIdentity theirs = other.identity;
        if (mine == null || theirs == null || mine.cluster().equals(theirs.cluster())) {
            return mine != null && theirs != null;
        }
        Fault fault =
                new Fault(
                        Fault.Code.WRONG_PEER,
                        mine.node()
                                + " belongs to cluster "
                                + mine.cluster()
                                + ", but "
                                + theirs.node()
                                + " belongs to "
                                + theirs.cluster());
        call(to -> to.refused(theirs.node(), fault));
        other.call(to -> to.refused(mine.node(), fault));
        return false;
    }

    void connected(SimulatedTransport other) {
        // The peer may have restarted before the loss of its old connection was noticed.
        disconnected(other.node);
        connected.put(other.node, other);
        call(
                to -> {
                    announced.add(other.node);
                    to.connected(other.node);
                });
    }

    void disconnectedFrom(SimulatedTransport other) {
        if (isConnectedTo(other)) {
            disconnected(other.node);
        }
    }

    void notListening(NodeId peer) {
        call(to -> to.notListening(peer));
    }

    void disconnected(NodeId peer) {
        ThrottledConnection lost = throttled.remove(peer);
        if (lost != null) {
            lost.close();
        }
        if (connected.remove(peer) != null) {
            call(
                    to -> {
                        announced.remove(peer);
                        to.disconnected(peer);
                    });
        }
    }

    /** Delivers envelopes that arrive while the loop is busy as one batch, like a socket read. */
    void deliver(Envelope envelope) {
        inbox.add(envelope);
        if (inbox.size() == 1) {
            call(
                    to -> {
                        List<Envelope> batch = List.copyOf(inbox);
                        inbox.clear();
                        batch.forEach(to::received);
                        to.endOfBatch();
                    });
        }
    }

    private void call(Consumer<Receiver> call) {
        loop.execute(
                () -> {
                    Receiver to = receiver;
                    if (to != null) {
                        call.accept(to);
                    }
                });
    }

    private record Queued(Wire wire, Envelope envelope, @Nullable LaneMemory memory) {}
}
