package dev.lockstep.raft.transport.netty.address;

import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.PeerAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;

/** Resolves a peer's host name. Called before each dial, on a thread that may block. */
@FunctionalInterface
public interface NameLookup {
    /** The system resolver. It rotates through the addresses of a name that has several. */
    NameLookup SYSTEM =
            (peer, dial) -> {
                InetAddress[] all = InetAddress.getAllByName(peer.host());
                return new InetSocketAddress(all[Math.floorMod(dial, all.length)], peer.port());
            };

    /**
     * @param dial an attempt counter, from 0, that selects among several addresses
     */
    InetSocketAddress lookUp(PeerAddress peer, int dial) throws UnknownHostException;

    /** Describes a failed lookup. The JDK's own message does not always include the name. */
    static String failure(PeerAddress peer, IOException cause) {
        return "the DNS lookup (A/AAAA) of '" + peer.host() + "' failed: " + LogText.reason(cause);
    }
}
