package dev.lockstep.raft.transport.netty.address;

import dev.lockstep.raft.model.PeerAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/** Resolves and checks the address that a host listens on. */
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
                            + ". Correct the peer list, or set bindAddress.",
                    e);
        }
    }

    /** Returns a warning if the peer cannot reach the bound address, or else null. */
    public static @Nullable String loopbackWarning(
            InetSocketAddress bound, InetSocketAddress peer) {
        if (!bound.getAddress().isLoopbackAddress()
                || peer.isUnresolved()
                || peer.getAddress().isLoopbackAddress()
                || peer.getAddress().isAnyLocalAddress()) {
            return null;
        }
        return "listening on the loopback address "
                + bound
                + ", which other machines cannot reach, but a peer is at "
                + peer
                + ". Check whether /etc/hosts maps this host's name to loopback (127.0.1.1 on Debian),"
                + " or set bindAddress.";
    }
}
