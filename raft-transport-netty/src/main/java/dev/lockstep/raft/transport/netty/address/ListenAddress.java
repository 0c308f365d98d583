package dev.lockstep.raft.transport.netty.address;

import dev.lockstep.raft.model.PeerAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;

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
}
