package dev.lockstep.raft.testkit.contract;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Lane;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/** The fixture of the transport tests: up to three hosts on reserved loopback ports. */
final class Endpoints {
    /**
     * How long to watch for an event that must not happen. A correct transport passes with any
     * value.
     */
    static final long WATCH_MILLIS = 200;

    final DeliveryChecker checker = new DeliveryChecker();

    private final TransportContract contract;
    private final HeldPorts ports = new HeldPorts();
    private final Map<NodeId, PeerAddress> addresses = new HashMap<>();
    private final List<Endpoint> started = new ArrayList<>();

    Endpoints(TransportContract contract) throws IOException {
        this.contract = contract;
        for (NodeId node : List.of(Samples.N1, Samples.N2, Samples.N3)) {
            addresses.put(node, PeerAddress.parse(ports.next(node.value())));
        }
        ports.letHostsListen();
    }

    PeerAddress address(NodeId node) {
        return Objects.requireNonNull(addresses.get(node));
    }

    Peers peers(NodeId... nodes) {
        return Peers.at(Arrays.stream(nodes).map(this::address).toList());
    }

    /** Starts n1 or n2, which list each other. */
    Endpoint start(NodeId node) throws Exception {
        return start(node, peers(Samples.N1, Samples.N2));
    }

    Endpoint start(NodeId node, Peers peers) throws Exception {
        return start(Samples.identity(Samples.CLUSTER, node), peers);
    }

    Endpoint start(HostIdentity identity, Peers peers) throws Exception {
        Endpoint endpoint =
                new Endpoint(
                        identity, contract.transport(identity.cluster(), identity.node()), checker);
        started.add(endpoint);
        assertDoesNotThrow(
                () -> endpoint.start(peers),
                "Transport.start must succeed at an address that is unused or was released by close");
        return endpoint;
    }

    void await(String rule, BooleanSupplier condition) throws InterruptedException {
        Duration timeout = contract.timeout();
        long deadlineNanos = Clock.SYSTEM.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            checker.check();
            if (Clock.SYSTEM.nanoTime() - deadlineNanos > 0) {
                throw new AssertionError(
                        rule + " (waited " + timeout.toMillis() + " ms)", checker.sendFailure);
            }
            Thread.sleep(1);
        }
        checker.check();
    }

    /** Sends a message under new IDs until one copy arrives, because a transport may lose some. */
    void deliver(Endpoint from, NodeId to, Message message, String rule)
            throws InterruptedException {
        await(rule + ": Receiver.connected was not called", () -> from.connected.contains(to));
        List<Envelope> copies = new ArrayList<>();
        AtomicInteger polls = new AtomicInteger();
        await(
                rule,
                () -> {
                    // Doubling the interval keeps copies of a large message from piling up.
                    int poll = polls.getAndIncrement();
                    if (poll == 0 || (poll >= 32 && Integer.bitCount(poll) == 1)) {
                        Envelope copy = from.send(to, message);
                        from.transport.flush();
                        if (copy != null) {
                            copies.add(copy);
                        }
                    }
                    return copies.stream().anyMatch(checker::isDelivered);
                });
    }

    /** Delivers a message in each lane, and so waits for this thread's earlier messages. */
    void drain(Endpoint from, NodeId to, String rule) throws InterruptedException {
        for (Lane lane : Lane.values()) {
            deliver(from, to, SampleMessages.in(lane, 10), rule);
        }
    }

    /** Keeps sending until the condition holds, for transports that act only on traffic. */
    void sendUntil(Endpoint from, NodeId to, String rule, BooleanSupplier condition)
            throws InterruptedException {
        await(
                rule,
                () -> {
                    from.send(to, SampleMessages.in(Lane.CONTROL, 0));
                    from.transport.flush();
                    return condition.getAsBoolean();
                });
    }

    /** Keeps sending briefly, to give a forbidden delivery the chance to happen. */
    void probe(Endpoint from, NodeId to) throws InterruptedException {
        for (int millis = 0; millis < WATCH_MILLIS; millis += 10) {
            from.send(to, SampleMessages.in(Lane.CONTROL, 0));
            from.transport.flush();
            Thread.sleep(10);
        }
    }

    void close() throws IOException {
        try (ports) {
            assertAll(
                    "Transport.close must not throw",
                    started.stream().map(endpoint -> endpoint::close));
        }
        checker.checkKept(0);
        checker.check();
    }
}
