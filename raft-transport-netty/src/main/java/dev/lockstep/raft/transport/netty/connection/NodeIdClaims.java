package dev.lockstep.raft.transport.netty.connection;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.HostIdentity;
import io.netty.channel.Channel;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which process holds each peer's node id while a connection to or from it is open.
 *
 * <p>A second process with that id is refused. The same process may reconnect, and a later boot of
 * its directory may replace it, because the directory lock proves that the earlier one is dead.
 * {@link dev.lockstep.raft.spi.PeerBoots} remembers boots after their connections close.
 */
final class NodeIdClaims {
    private final Map<NodeId, Claim> byNode = new HashMap<>();

    private static final class Claim {
        final HostIdentity holder;
        @Nullable Channel accepted;
        @Nullable Channel dialled;

        Claim(HostIdentity holder) {
            this.holder = holder;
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
        }
        if (claim.accepted == null && claim.dialled == null) {
            byNode.remove(node);
        }
    }

    /** Returns whether a connection to or from the node is open. */
    boolean isConnected(NodeId node) {
        return byNode.containsKey(node);
    }

    /** Returns the conflict between this process and the holder of its node id, or null. */
    @Nullable Fault conflict(HostIdentity host, String where) {
        Claim claim = byNode.get(host.node());
        if (claim == null || claim.holder.equals(host)) {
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
