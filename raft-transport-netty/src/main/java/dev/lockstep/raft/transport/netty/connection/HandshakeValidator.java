package dev.lockstep.raft.transport.netty.connection;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.transport.netty.codec.Frame;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Validates a peer's protocol version and identity. Each side checks the other before any message
 * is exchanged.
 *
 * @param self this host
 * @param known the node ids in the peer list, including this host's
 * @param knownOnly whether to refuse all other nodes
 */
record HandshakeValidator(HostIdentity self, Set<NodeId> known, boolean knownOnly) {
    /** The supported protocol versions, inclusive. */
    static final int MIN_VERSION = 1;

    static final int MAX_VERSION = 1;

    /** Returns the reason to refuse an inbound connection, or null. */
    @Nullable Fault faultOf(Frame.Hello hello, String from) {
        HostIdentity other = hello.host();
        if (hello.maxVersion() < MIN_VERSION || hello.minVersion() > MAX_VERSION) {
            return versions(other, from, hello.minVersion() + " to " + hello.maxVersion());
        }
        Fault fault = cluster(other, from);
        if (fault == null) {
            fault = duplicateOfSelf(other, from);
        }
        if (fault != null) {
            return fault;
        }
        if (!hello.target().equals(self.node())) {
            return wrongPeer(
                    other.node()
                            + " at "
                            + from
                            + " dialled this host as "
                            + hello.target()
                            + ", but it is "
                            + self.node()
                            + ". Correct the address of "
                            + hello.target()
                            + " in the peer list of "
                            + other.node()
                            + ".");
        }
        if ((knownOnly || hello.address() == null) && !known.contains(other.node())) {
            return refusal(
                    Fault.Code.PEER_AUTH_FAILED,
                    "node "
                            + other.node()
                            + " at "
                            + from
                            + " is not in the peer list of "
                            + self.node()
                            + ", which is "
                            + known
                            + (knownOnly ? "" : ", and advertises no address")
                            + ". Add it to the list, or correct its node id.");
        }
        return null;
    }

    /** Returns the reason to refuse the host that was dialled as {@code expected}, or null. */
    @Nullable Fault faultOf(Frame.HelloAck ack, long challenge, NodeId expected, String at) {
        HostIdentity other = ack.host();
        if (ack.version() < MIN_VERSION || ack.version() > MAX_VERSION) {
            return versions(other, at, ack.version() + " to " + ack.version());
        }
        Fault fault = cluster(other, at);
        if (fault == null) {
            fault = duplicateOfSelf(other, at);
        }
        if (fault != null) {
            return fault;
        }
        if (!other.node().equals(expected)) {
            return wrongPeer(
                    self.node()
                            + " expected "
                            + expected
                            + " and found "
                            + other.node()
                            + " at "
                            + at
                            + ". Correct the address of "
                            + expected
                            + " in the peer list of "
                            + self.node()
                            + ".");
        }
        if (ack.challenge() != challenge) {
            return wrongPeer(
                    expected
                            + " at "
                            + at
                            + " did not echo the handshake challenge of "
                            + self.node()
                            + ". Check for a proxy that replays old traffic.");
        }
        return null;
    }

    private @Nullable Fault cluster(HostIdentity other, String where) {
        return other.cluster().equals(self.cluster())
                ? null
                : wrongPeer(
                        other.node()
                                + " at "
                                + where
                                + " belongs to cluster '"
                                + other.cluster()
                                + "', but "
                                + self.node()
                                + " belongs to cluster '"
                                + self.cluster()
                                + "'. Correct the cluster id of one of them, or the peer list.");
    }

    private @Nullable Fault duplicateOfSelf(HostIdentity other, String where) {
        if (!other.node().equals(self.node())) {
            return null;
        }
        if (other.equals(self)) {
            return wrongPeer(
                    self.node()
                            + " reached itself at "
                            + where
                            + ": another node in its peer list has the address of "
                            + self.node()
                            + ". Correct the peer list.");
        }
        return wrongPeer(
                "two processes use node id "
                        + self.node()
                        + ": this one and one at "
                        + where
                        + ". Stop one of them, or give it its own node id.");
    }

    private Fault versions(HostIdentity other, String where, String theirs) {
        return new Fault(
                Fault.Code.INCOMPATIBLE_VERSION,
                other.node()
                        + " at "
                        + where
                        + " supports protocol versions "
                        + theirs
                        + ", but "
                        + self.node()
                        + " supports "
                        + MIN_VERSION
                        + " to "
                        + MAX_VERSION
                        + ". Upgrade the older host, one release at a time.");
    }

    /** Adds the peer's node id and address to a fault. */
    static Fault refused(HostIdentity other, String where, Fault fault) {
        return new Fault(
                fault.code(),
                other.node()
                        + " at "
                        + where
                        + " is refused: "
                        + fault.message()
                        + " No message was exchanged.");
    }

    private static Fault wrongPeer(String text) {
        return refusal(Fault.Code.WRONG_PEER, text);
    }

    private static Fault refusal(Fault.Code code, String text) {
        return new Fault(code, text + " No message was exchanged.");
    }
}
