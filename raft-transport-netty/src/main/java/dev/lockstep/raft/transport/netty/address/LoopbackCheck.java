package dev.lockstep.raft.transport.netty.address;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.transport.netty.platform.TransportLog;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Detects a host that listens on loopback while its peers are on other machines. The host does not
 * move to another interface by itself: it may be allowed to run without TLS only because it is on
 * loopback. Confined to the event loop, except for {@link #findings}.
 */
public final class LoopbackCheck {
    private static final String CHECK = "nodes";

    private final NodeId self;
    private final boolean explicit;
    private final Set<NodeId> remotePeers = ConcurrentHashMap.newKeySet();

    /** Null unless this host listens on loopback. */
    private volatile @Nullable HostFinding finding;

    private boolean logged;

    /**
     * @param explicit whether a bind address is configured
     */
    public LoopbackCheck(NodeId self, boolean explicit) {
        this.self = self;
        this.explicit = explicit;
    }

    public void listensOn(InetSocketAddress bound) {
        if (!bound.getAddress().isLoopbackAddress()) {
            return;
        }
        String message =
                "listening on the loopback address "
                        + bound.getAddress().getHostAddress()
                        + ", which peers on other machines cannot reach";
        String remedy =
                "Set transport.bind-address=0.0.0.0:" + bound.getPort() + " and restart this node";
        finding =
                explicit
                        ? HostFinding.warning(
                                CHECK,
                                message,
                                remedy + ", unless a local proxy forwards the peers' connections.")
                        : HostFinding.critical(
                                CHECK,
                                message,
                                remedy
                                        + ", or correct its entry in peers or /etc/hosts."
                                        + " Debian maps a machine's own name to 127.0.1.1.");
    }

    /** Records a peer's current address, and logs a warning for the first remote one. */
    public void dials(NodeId peer, InetSocketAddress address) {
        HostFinding problem = finding;
        if (problem == null
                || address.isUnresolved()
                || address.getAddress().isLoopbackAddress()
                || address.getAddress().isAnyLocalAddress()) {
            forget(peer);
            return;
        }
        remotePeers.add(peer);
        if (!logged) {
            logged = true;
            TransportLog.LOG.warn("{}: {}. {}", self, problem.message(), problem.remedy());
        }
    }

    public void forget(NodeId peer) {
        remotePeers.remove(peer);
    }

    /** Reports nothing while a remote peer reaches this host anyway, as through a proxy. */
    public List<HostFinding> findings(Predicate<NodeId> hasInboundConnection) {
        HostFinding problem = finding;
        boolean reached = remotePeers.stream().anyMatch(hasInboundConnection);
        return problem == null || remotePeers.isEmpty() || reached ? List.of() : List.of(problem);
    }
}
