package dev.lockstep.raft.transport.netty.address;

import dev.lockstep.raft.model.PeerAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/** Resolves the address that a host listens on. */
public final class ListenAddress {
    private ListenAddress() {}

    public static InetSocketAddress resolve(PeerAddress self, NameLookup lookup)
            throws IOException {
        try {
            return lookup.lookUp(self, 0);
        } catch (UnknownHostException e) {
            throw new IOException(
                    self.node()
                            + " can't listen on "
                            + self.host()
                            + ":"
                            + self.port()
                            + ": "
                            + NameLookup.failure(self, e)
                            + ". Correct the peer list, or set transport.bind-address.",
                    e);
        }
    }

    /** Returns what to do about an address that could not be bound. */
    public static String remedy(@Nullable InetSocketAddress where, boolean isBindAddress) {
        if (where == null || isBindAddress || !isForeign(where.getAddress())) {
            return "Check that the port is free and that the address belongs to this machine.";
        }
        return "No interface of this machine has that address. If peers reach it through NAT, as"
                + " with a public address or a container's published port, keep it in the peers and"
                + " set transport.bind-address=0.0.0.0:"
                + where.getPort()
                + ". Otherwise correct this node's entry in the peers.";
    }

    private static boolean isForeign(InetAddress address) {
        try {
            return !address.isAnyLocalAddress()
                    && !address.isLoopbackAddress()
                    && NetworkInterface.getByInetAddress(address) == null;
        } catch (SocketException e) {
            return false;
        }
    }
}
