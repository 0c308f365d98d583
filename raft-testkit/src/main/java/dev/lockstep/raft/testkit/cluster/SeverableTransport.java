package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LinkDelay;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.PeerBoots;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Wraps a transport to drop messages across partitions, and all messages once it is severed. */
final class SeverableTransport implements Transport {
    private final NodeId node;
    private final Transport carrier;
    private final Partitions cuts;
    private volatile boolean severed;
    private @Nullable Gate gate;

    SeverableTransport(NodeId node, Transport carrier, Partitions cuts) {
        this.node = node;
        this.carrier = carrier;
        this.cuts = cuts;
    }

    /**
     * Reports all peers as disconnected. The host's loop sees this before any task submitted later.
     */
    void sever() {
        severed = true;
        EventLoop loop = carrier.loop();
        Gate open = gate;
        if (loop != null && open != null) {
            loop.execute(open::sever);
        }
    }

    private boolean isLost(NodeId peer) {
        return severed || cuts.between(node, peer);
    }

    @Override
    public void start(HostIdentity identity, Peers peers, Receiver receiver) throws IOException {
        gate = new Gate(receiver);
        carrier.start(identity, peers, gate);
    }

    @Override
    public boolean connectUnlisted(NodeId peer) {
        return carrier.connectUnlisted(peer);
    }

    @Override
    public @Nullable EventLoop loop() {
        return carrier.loop();
    }

    @Override
    public boolean send(NodeId to, Envelope envelope) {
        return isLost(to) ? !severed : carrier.send(to, envelope);
    }

    @Override
    public List<X509Certificate> trustedAuthorities() {
        return carrier.trustedAuthorities();
    }

    @Override
    public long maxMessageBytes() {
        return carrier.maxMessageBytes();
    }

    @Override
    public void flush() {
        carrier.flush();
    }

    @Override
    public void close() {
        carrier.close();
    }

    /** Confined to the transport's loop. */
    private final class Gate implements Receiver {
        private final Receiver host;
        private final Set<NodeId> connected = new TreeSet<>();

        Gate(Receiver host) {
            this.host = host;
        }

        void sever() {
            List.copyOf(connected).forEach(this::disconnected);
        }

        @Override
        public PeerBoots peerBoots() {
            return host.peerBoots();
        }

        @Override
        public MemoryBudget memory() {
            return host.memory();
        }

        @Override
        public void linkDelays(Function<NodeId, LinkDelay> delays) {
            host.linkDelays(peer -> isLost(peer) ? LinkDelay.NONE : delays.apply(peer));
        }

        @Override
        public void received(Envelope envelope) {
            if (!isLost(envelope.from().node())) {
                host.received(envelope);
            }
        }

        @Override
        public void receivedRun(List<Envelope> run) {
            if (!isLost(run.get(0).from().node())) {
                host.receivedRun(run);
            }
        }

        @Override
        public void endOfBatch() {
            host.endOfBatch();
        }

        @Override
        public void failed(Throwable cause) {
            host.failed(cause);
        }

        @Override
        public void connected(NodeId peer) {
            if (!severed) {
                connected.add(peer);
                host.connected(peer);
            }
        }

        @Override
        public void notListening(NodeId peer) {
            host.notListening(peer);
        }

        @Override
        public void disconnected(NodeId peer) {
            if (connected.remove(peer)) {
                host.disconnected(peer);
            }
        }

        @Override
        public void refused(@Nullable NodeId peer, Fault fault) {
            host.refused(peer, fault);
        }
    }
}
