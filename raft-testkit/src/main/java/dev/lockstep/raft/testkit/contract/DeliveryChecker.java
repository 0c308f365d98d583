package dev.lockstep.raft.testkit.contract;

import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Lane;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Compares every delivery with what was sent, across restarts. An envelope's group key serves as
 * its unique ID. Violations are kept for the test's thread, because a transport may swallow what
 * its receiver throws. This class is thread-safe.
 */
final class DeliveryChecker {
    /** Bounds the memory of the received envelopes that are compared again later. */
    private static final int KEPT_ENVELOPES = 256;

    private record Flow(Thread thread, HostIdentity from, NodeId to, Lane lane) {}

    private record Sent(Flow flow, Envelope envelope) {}

    /** The last exception from a send, which may explain a timeout. */
    volatile @Nullable RuntimeException sendFailure;

    private final Map<Long, Sent> sent = new ConcurrentHashMap<>();
    private final Map<Flow, Long> latest = new ConcurrentHashMap<>();
    private final Set<Long> delivered = ConcurrentHashMap.newKeySet();
    private final Set<Long> rejected = ConcurrentHashMap.newKeySet();
    private final Queue<Envelope> recent = new ArrayDeque<>();
    private final AtomicLong ids = new AtomicLong(Long.MIN_VALUE / 3);
    private final AtomicReference<@Nullable AssertionError> violation = new AtomicReference<>();

    Envelope register(HostIdentity from, NodeId to, Message message) {
        Envelope envelope =
                new Envelope(ids.incrementAndGet(), Samples.replica(from.node()), message);
        sent.put(
                envelope.group(),
                new Sent(new Flow(Thread.currentThread(), from, to, Lane.of(message)), envelope));
        return envelope;
    }

    synchronized void rejected(Envelope envelope) {
        rejected.add(envelope.group());
        checkRejection(envelope.group());
    }

    synchronized void received(NodeId at, Envelope envelope) {
        long id = envelope.group();
        Sent original = sent.get(id);
        if (original == null || !original.envelope().equals(envelope)) {
            require(
                    false,
                    "an envelope must arrive unchanged: received "
                            + envelope
                            + ", sent "
                            + (original == null ? "none for that group" : original.envelope()));
            return;
        }
        require(
                original.flow().to().equals(at),
                "a message must reach only the node that it was sent to");
        require(
                delivered.add(id),
                "a message must be delivered at most once, also across reconnects");
        Long previous = latest.put(original.flow(), id);
        require(
                previous == null || previous < id,
                "messages from one thread to one node must stay in order within a lane");
        checkRejection(id);
        recent.add(envelope);
        checkKept(KEPT_ENVELOPES);
    }

    /** Compares received envelopes again, except for the given number of the latest. */
    synchronized void checkKept(int except) {
        while (recent.size() > except) {
            Envelope kept = recent.remove();
            require(
                    Objects.requireNonNull(sent.get(kept.group())).envelope().equals(kept),
                    "a transport must not reuse the arrays of a message that it has delivered");
        }
    }

    private void checkRejection(long id) {
        require(
                !(rejected.contains(id) && delivered.contains(id)),
                "Transport.send must return false only if the message is never sent");
    }

    boolean isDelivered(Envelope envelope) {
        return delivered.contains(envelope.group());
    }

    void require(boolean holds, String rule) {
        if (!holds) {
            violation.compareAndSet(null, new AssertionError(rule));
        }
    }

    /** Throws the first violation, if any. */
    void check() {
        AssertionError first = violation.get();
        if (first != null) {
            throw first;
        }
    }
}
