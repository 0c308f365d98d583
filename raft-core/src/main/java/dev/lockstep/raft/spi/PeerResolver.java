package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the current address of a node. Identity comes from the handshake and membership from the
 * group's log, so a wrong address only costs a failed connection attempt.
 *
 * <p>Implementations must be thread-safe and may block.
 */
@FunctionalInterface
public interface PeerResolver {
    /**
     * Returns a node's address. Called before each connection attempt, including for unlisted nodes
     * that have connected to this host, or are members or initial voters of its groups. It is also
     * called for this host, which advertises its address: at startup, and before each attempt,
     * because that address may change.
     *
     * @return a host name or IP address with a port, or {@code null} if unknown, in which case the
     *     address that the node advertised, if any, is used
     * @throws IOException if the lookup fails; this is logged and treated as {@code null}
     */
    @Nullable PeerAddress resolve(NodeId node) throws IOException;
}
