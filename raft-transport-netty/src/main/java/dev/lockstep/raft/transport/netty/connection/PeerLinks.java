package dev.lockstep.raft.transport.netty.connection;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.LinkDelay;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.transport.netty.address.NameLookup;
import dev.lockstep.raft.transport.netty.codec.HandshakeFrames;
import dev.lockstep.raft.transport.netty.platform.TransportLog;
import io.netty.bootstrap.Bootstrap;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The outbound links to all peers: those in the peer list, and unlisted ones that connected, were
 * reported by a peer or are wanted by the host. Confined to the event loop, except for {@link #to},
 * {@link #delay} and {@link #linger}.
 */
final class PeerLinks {
    /** Bounded, because without TLS each connection can claim a new node id. */
    static final int MAX_UNLISTED = 256;

    /** Keeps a HelloAck within {@link HandshakeFrames#MAX_BYTES}. */
    private static final int MAX_REPORTED_BYTES = 2500;

    private static final long LINGER_NANOS = 500_000_000;
    private static final long LINGER_POLL_NANOS = 1_000_000;

    private final ConnectionContext host;
    private final Peers peers;
    private final Bootstrap dialler;
    private final Executor lookups;
    private final NameLookup lookup;
    private final Map<NodeId, PeerLink> byNode = new ConcurrentHashMap<>();

    /** In insertion order. */
    private PeerLink[] all = {};

    /**
     * @param dialler creates connections; has no handler yet
     * @param lookups runs blocking address lookups
     */
    PeerLinks(
            ConnectionContext host,
            Peers peers,
            Bootstrap dialler,
            Executor lookups,
            NameLookup lookup) {
        this.host = host;
        this.peers = peers;
        this.dialler = dialler;
        this.lookups = lookups;
        this.lookup = lookup;
        for (NodeId node : peers.nodes()) {
            if (!node.equals(host.self.node())) {
                add(node);
            }
        }
    }

    /** Dials the listed peers. An unlisted peer is dialled when it is added. */
    void dialAll() {
        for (PeerLink link : all) {
            if (peers.nodes().contains(link.peer())) {
                link.dial();
            }
        }
    }

    @Nullable PeerLink to(NodeId node) {
        return byNode.get(node);
    }

    LinkDelay delay(NodeId node) {
        PeerLink link = byNode.get(node);
        return link == null ? LinkDelay.NONE : link.delay();
    }

    void flush() {
        for (PeerLink link : all) {
            link.flush();
        }
    }

    /** Dials a node for which the host has asked, unless it has a link already. */
    void dialUnlisted(NodeId node) {
        if (!byNode.containsKey(node) && !node.equals(host.self.node()) && mayAddUnlisted()) {
            add(node).dial();
        }
    }

    /**
     * Dials back a peer that completed an inbound handshake.
     *
     * @param at the address that it advertises
     * @param from the source address of its connection
     */
    void onInboundHandshake(NodeId node, @Nullable PeerAddress at, SocketAddress from) {
        PeerLink known = byNode.get(node);
        PeerLink link = known == null && at != null ? addUnlisted(at) : known;
        if (link == null) {
            return;
        }
        if (at != null) {
            link.candidates().addAdvertised(at, from);
        }
        if (known == null) {
            link.dial();
        } else {
            link.skipBackoff();
        }
    }

    /** Records the addresses of other nodes that a peer reported, and dials new nodes. */
    void onAddressesReported(List<PeerAddress> others) {
        for (PeerAddress other : others) {
            if (!other.node().equals(host.self.node())) {
                PeerLink known = byNode.get(other.node());
                PeerLink link = known == null ? addUnlisted(other) : known;
                if (link == null) {
                    continue;
                }
                boolean isNews = link.address() == null && !peers.nodes().contains(link.peer());
                link.candidates().addReported(other);
                if (known == null) {
                    link.dial();
                } else if (isNews) {
                    link.skipBackoff();
                }
            }
        }
    }

    /** Returns the new link, or null if no unlisted peer may be added. */
    private @Nullable PeerLink addUnlisted(PeerAddress at) {
        if (!mayAddUnlisted()) {
            return null;
        }
        TransportLog.LOG.info(
                "{}: discovered {}, which belongs to the cluster but is not in the peer list",
                host.self.node(),
                at);
        return add(at.node());
    }

    private boolean mayAddUnlisted() {
        return !host.closed
                && !host.options.listedPeersOnly()
                && (byNode.size() < peers.nodes().size() + MAX_UNLISTED || evictOne());
    }

    /** Evicts the oldest unlisted peer that is disconnected. Returns false if there is none. */
    private boolean evictOne() {
        for (PeerLink link : all) {
            if (!peers.nodes().contains(link.peer()) && !host.claims.isConnected(link.peer())) {
                link.close();
                byNode.remove(link.peer());
                all = Arrays.stream(all).filter(each -> each != link).toArray(PeerLink[]::new);
                return true;
            }
        }
        return false;
    }

    private PeerLink add(NodeId node) {
        PeerLink link =
                new PeerLink(
                        host,
                        node,
                        dialler,
                        lookups,
                        peers.resolver(),
                        lookup,
                        this::onAddressesReported);
        byNode.put(node, link);
        all = Arrays.copyOf(all, all.length + 1);
        all[all.length - 1] = link;
        return link;
    }

    /** Returns the addresses of connected peers, to report to {@code other}. */
    List<PeerAddress> addresses(NodeId other) {
        List<PeerAddress> addresses = new ArrayList<>();
        int bytes = 0;
        for (PeerLink link : all) {
            PeerAddress address = link.address();
            if (address != null
                    && !link.peer().equals(other)
                    && host.claims.isConnected(link.peer())) {
                bytes += address.node().value().length() + address.host().length() + 16;
                if (bytes > MAX_REPORTED_BYTES) {
                    break;
                }
                addresses.add(address);
            }
        }
        return addresses;
    }

    /** Waits briefly for results that flow control still holds back. Not for the event loop. */
    void linger() {
        long start = System.nanoTime();
        for (PeerLink link : byNode.values()) {
            while (link.delay().logBacklogNanos() > 0 && System.nanoTime() - start < LINGER_NANOS) {
                LockSupport.parkNanos(LINGER_POLL_NANOS);
            }
        }
    }

    void close() {
        for (PeerLink link : all) {
            link.close();
        }
    }
}
