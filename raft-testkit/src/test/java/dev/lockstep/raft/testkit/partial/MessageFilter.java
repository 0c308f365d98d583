package dev.lockstep.raft.testkit.partial;

import static dev.lockstep.raft.testkit.partial.Plan.ELECTION_NANOS;
import static dev.lockstep.raft.testkit.partial.Plan.MILLI;

import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.HeartbeatReply;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ReachProbe;
import dev.lockstep.raft.message.TimeoutNow;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.SimulationError;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.net.Link;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Sits between the hosts and the network, to lose large packets and to prevent transfers. */
final class MessageFilter {
    static final int MTU_BYTES = 1_400;

    private static final long KEEPALIVE_TIMEOUT_NANOS = 6_000 * MILLI;

    /** The shortest stall at which a voter is not chosen as a successor. */
    private static final long UNFIT_MILLIS = ELECTION_NANOS / MILLI / 2;

    private final VirtualTime time;
    private final SimulatedNetwork network;

    /** For each direction that has lost a packet, the time at which its connection closes. */
    private final Map<Link, Long> blocked = new HashMap<>();

    private @Nullable NodeId behindSmallMtu;
    private boolean preventsTransfers;

    MessageFilter(VirtualTime time, SimulatedNetwork network) {
        this.time = time;
        this.network = network;
    }

    /**
     * Makes every follower report a stall, so that no leader finds a voter to hand over to, and
     * drops the probes that would make a leader yield to another site.
     */
    void preventTransfers() {
        preventsTransfers = true;
    }

    void loseLargePackets(@Nullable NodeId node) {
        behindSmallMtu = node;
    }

    Transport transport(NodeId node, SimulatedProcess process) {
        Transport inner = network.transport(node, process, true);
        return new Transport() {
            @Override
            public void start(HostIdentity self, Peers peers, Receiver receiver)
                    throws IOException {
                inner.start(self, peers, receiver);
            }

            @Override
            public @Nullable EventLoop loop() {
                return inner.loop();
            }

            @Override
            public boolean send(NodeId to, Envelope envelope) {
                return isLost(new Link(node, to), envelope.message())
                        || (preventsTransfers && envelope.message() instanceof ReachProbe)
                        || inner.send(to, preventsTransfers ? withStall(envelope) : envelope);
            }

            @Override
            public void flush() {
                inner.flush();
            }

            @Override
            public void close() {
                inner.close();
            }
        };
    }

    /** TCP delivers nothing after a lost packet, until keepalive replaces the connection. */
    private boolean isLost(Link link, Message message) {
        boolean affected = link.from().equals(behindSmallMtu) || link.to().equals(behindSmallMtu);
        if (affected && payloadBytes(message) > MTU_BYTES && !blocked.containsKey(link)) {
            long closesNanos = time.now() + KEEPALIVE_TIMEOUT_NANOS;
            blocked.put(link, closesNanos);
            time.after(KEEPALIVE_TIMEOUT_NANOS, "keepalive", () -> reconnect(link, closesNanos));
        }
        return blocked.containsKey(link);
    }

    private void reconnect(Link link, long closesNanos) {
        if (blocked.remove(link, closesNanos)) {
            blocked.remove(new Link(link.to(), link.from()));
            network.disconnect(link.from(), link.to(), "keepalive");
        }
    }

    private static int payloadBytes(Message message) {
        if (message instanceof AppendEntries append) {
            return append.entries().stream().mapToInt(entry -> entry.payload().size()).sum();
        }
        return message instanceof ForwardProposal proposal ? proposal.payload().size() : 0;
    }

    private Envelope withStall(Envelope envelope) {
        Message message = envelope.message();
        if (message instanceof HeartbeatReply reply) {
            message =
                    new HeartbeatReply(
                            reply.term(),
                            reply.round(),
                            reply.promiseNanos(),
                            Math.max(reply.stalledMillis(), UNFIT_MILLIS),
                            reply.priority());
        } else if (message instanceof AppendAccepted reply) {
            message =
                    new AppendAccepted(
                            reply.term(),
                            reply.match(),
                            Math.max(reply.stalledMillis(), UNFIT_MILLIS));
        } else if (message instanceof TimeoutNow) {
            time.fail(new SimulationError("the baseline transferred leadership: " + envelope));
        }
        return new Envelope(envelope.group(), envelope.from(), message);
    }
}
