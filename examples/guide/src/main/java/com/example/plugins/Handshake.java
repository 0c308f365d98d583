package com.example.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.PeerBoots;
import dev.lockstep.raft.spi.Transport;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Opens a connection. Each side sends its identity and address, and then its verdict on the
 * other's. Identities are only claimed, so the checks detect mistakes, not attackers.
 */
record Handshake(
        HostIdentity self, PeerAddress address, PeerBoots boots, Transport.Receiver receiver) {
    /** Returns the peer's address if both sides accept. Only the dialing side expects a node. */
    PeerAddress run(FramedSocket socket, @Nullable NodeId expected)
            throws IOException, InterruptedException {
        String[] hello = exchange(socket, Identities.format(self) + "\n" + address);
        HostIdentity peer = Identities.parseHost(hello[0]);
        Fault own = check(peer, expected);
        String[] verdict = exchange(socket, own == null ? "" : own.code() + "\n" + own.message());
        Fault refusal =
                verdict.length < 2 ? null : new Fault(Fault.Code.valueOf(verdict[0]), verdict[1]);
        for (Fault fault : new Fault[] {own, refusal}) {
            if (fault != null) { // the text of a refusal tells a host that it runs on an old copy
                receiver.refused(peer.node(), fault);
            }
        }
        if (own != null || refusal != null) {
            throw new IOException("the handshake with " + peer.node() + " was refused");
        }
        return PeerAddress.parse(hello[1]);
    }

    private @Nullable Fault check(HostIdentity peer, @Nullable NodeId expected)
            throws InterruptedException {
        boolean isExpected = expected == null || expected.equals(peer.node());
        if (!isExpected
                || !peer.cluster().equals(self.cluster())
                || peer.node().equals(self.node())) {
            String text = self.node() + " did not expect " + peer.node() + " of " + peer.cluster();
            return new Fault(Fault.Code.WRONG_PEER, text);
        }
        BlockingQueue<Optional<Fault>> verdict = new LinkedBlockingQueue<>();
        boots.meet(peer, fault -> verdict.add(Optional.ofNullable(fault)));
        return verdict.take().orElse(null);
    }

    private static String[] exchange(FramedSocket socket, String text) throws IOException {
        socket.write(text.getBytes(UTF_8));
        return new String(socket.read(), UTF_8).split("\n", 2);
    }
}
