package dev.lockstep.raft.transport.netty.connection;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.HostIdentity;
import io.netty.channel.Channel;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which process holds each peer's node id while a connection to or from it is open.
 *
 * <p>A second process with that id is refused. The same process may reconnect, and a later boot of
 * its directory may replace it after a {@link TakeoverCheck}. {@link
 * dev.lockstep.raft.spi.PeerBoots} remembers boots after their connections close.
 */
final class NodeIdClaims {
    private final Map<NodeId, Claim> byNode = new HashMap<>();

    /** A process and its open connections. */
    static final class Claim {
        final HostIdentity holder;
        @Nullable Channel accepted;
        @Nullable Channel dialled;
        @Nullable OutboundQueue queue; // of the dialled connection

        Claim(HostIdentity holder) {
            this.holder = holder;
        }

        /** Returns the time since either connection received data. */
        long silenceNanos(long nowNanos) {
            return Math.min(silenceNanos(accepted, nowNanos), silenceNanos(dialled, nowNanos));
        }

        private static long silenceNanos(@Nullable Channel channel, long nowNanos) {
            PeerConnection connection =
                    channel == null ? null : channel.pipeline().get(PeerConnection.class);
            return connection == null ? Long.MAX_VALUE : nowNanos - connection.lastReadNanos();
        }

        void closeAll() {
            close(accepted);
            close(dialled);
        }
    }

    /** Registers an inbound connection. Returns the conflict that prevents it, or null. */
    @Nullable Fault claimInbound(HostIdentity host, Channel channel, String where) {
        Fault fault = conflict(host, where);
        if (fault == null) {
            Claim claim = claimOf(host);
            close(claim.accepted); // the peer has abandoned its previous connection
            claim.accepted = channel;
        }
        return fault;
    }

    /** Registers an outbound connection. Returns the conflict that prevents it, or null. */
    @Nullable Fault claimOutbound(HostIdentity host, Channel channel, String where) {
        Fault fault = conflict(host, where);
        if (fault == null) {
            claimOf(host).dialled = channel;
        }
        return fault;
    }

    /** Registers the queue of the outbound connection that was just claimed. */
    void sendsThrough(NodeId node, OutboundQueue queue) {
        Objects.requireNonNull(byNode.get(node)).queue = queue;
    }

    /** Returns the claim of another process to this one's node id, or null. */
    @Nullable Claim heldAgainst(HostIdentity host) {
        Claim claim = byNode.get(host.node());
        return claim == null || claim.holder.equals(host) ? null : claim;
    }

    /** Ends a claim and closes its connections. */
    void evict(Claim claim) {
        byNode.remove(claim.holder.node(), claim);
        claim.closeAll();
    }

    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    void release(NodeId node, Channel channel) {
        Claim claim = byNode.get(node);
        if (claim == null) {
            return;
        }
        if (claim.accepted == channel) {
            claim.accepted = null;
        }
        if (claim.dialled == channel) {
            claim.dialled = null;
            claim.queue = null;
        }
        if (claim.accepted == null && claim.dialled == null) {
            byNode.remove(node);
        }
    }

    /**
     * Returns whether a host has used the connection that it dialled, and so has accepted this one.
     */
    boolean isAcceptedBy(HostIdentity host) {
        Claim claim = byNode.get(host.node());
        InboundConnection inbound =
                claim == null || claim.accepted == null || !claim.holder.equals(host)
                        ? null
                        : claim.accepted.pipeline().get(InboundConnection.class);
        return inbound != null && inbound.isUsed();
    }

    /** Returns whether a connection to or from the node is open. */
    boolean isConnected(NodeId node) {
        return byNode.containsKey(node);
    }

    /** Returns the conflict between this process and the holder of its node id, or null. */
    @Nullable Fault conflict(HostIdentity host, String where) {
        Claim claim = heldAgainst(host);
        if (claim == null) {
            return null;
        }
        Fault fault =
                host.isOfSameDirectory(claim.holder)
                        ? host.conflictWith(claim.holder)
                        : twoProcesses(host.node());
        return fault == null ? null : HandshakeValidator.refused(host, where, fault);
    }

    private Claim claimOf(HostIdentity host) {
        Claim claim = byNode.get(host.node());
        if (claim == null || !claim.holder.equals(host)) {
            Claim later = new Claim(host);
            byNode.put(host.node(), later);
            if (claim != null) {
                claim.closeAll();
            }
            return later;
        }
        return claim;
    }

    private static Fault twoProcesses(NodeId node) {
        return new Fault(
                Fault.Code.WRONG_PEER,
                "two processes use node id "
                        + node
                        + ": one is already connected, and this one has a different data "
                        + "directory. Stop one of them, or give it its own node id.");
    }

    private static void close(@Nullable Channel channel) {
        if (channel != null) {
            PeerConnection.close(channel);
        }
    }
}
