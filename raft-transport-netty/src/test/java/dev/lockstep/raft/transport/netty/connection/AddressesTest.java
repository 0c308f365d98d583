package dev.lockstep.raft.transport.netty.connection;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.transport.netty.LeakChecked;
import dev.lockstep.raft.transport.netty.RawPeer;
import dev.lockstep.raft.transport.netty.Samples;
import dev.lockstep.raft.transport.netty.TestHost;
import dev.lockstep.raft.transport.netty.TestNet;
import dev.lockstep.raft.transport.netty.codec.Frame;
import dev.lockstep.raft.transport.netty.codec.HandshakeFrames;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Where a node is may change, and needn't be known to everybody: who comes says where it is. */
@Tag("slow")
class AddressesTest extends LeakChecked {
    private final TestNet net = new TestNet();

    @AfterEach
    void closeAll() {
        net.close();
    }

    private static void assertTalk(TestHost one, TestHost other) {
        one.awaitEvent("connected " + other.node);
        int before = other.received.size();
        assertThat(one.send(other.node.value(), Samples.append(one.node.value(), 1, Payload.of(1))))
                .isTrue();
        other.awaitReceived(before + 1);
    }

    @Test
    void unlistedPeerIsDialledBackAtItsAdvertisedAddress() throws IOException {
        TestHost n1 = net.startKnowing("n1");
        TestHost n4 = net.startKnowing("n4", "n1");
        assertTalk(n1, n4);
        assertTalk(n4, n1);
        n4.close();
        n1.awaitEvent("disconnected n4");
        TestHost moved = net.startAt("elsewhere", "n4", "n1");
        n1.awaitEvents("connected n4", 2);
        assertTalk(n1, moved);
        assertThat(n1.refusals).isEmpty();
    }

    @Test
    void newcomersThatKnowOnlyAnOldHostFindEachOther() throws IOException {
        TestHost n1 = net.startKnowing("n1");
        TestHost n4 = net.startKnowing("n4", "n1");
        TestHost n5 = net.startKnowing("n5", "n1");
        assertTalk(n4, n5);
        assertTalk(n5, n4);
        assertTalk(n1, n5);
    }

    @Test
    void movedNodeIsFoundDespiteAStaleConfiguredAddress() throws IOException {
        TestHost n1 = net.startKnowing("n1", "n2");
        TestHost n2 = net.startAt("elsewhere", "n2", "n1");
        assertTalk(n1, n2);
        n2.close();
        n1.awaitEvent("disconnected n2");
        TestHost back = net.startKnowing("n2", "n1");
        n1.awaitEvents("connected n2", 2);
        assertTalk(n1, back);
    }

    @Test
    void runningHostAdvertisesItsNewAddressWhenItReconnects() throws IOException {
        AtomicReference<PeerAddress> own = new AtomicReference<>(PeerAddress.parse("n2=n2.test:1"));
        PeerAddress other = PeerAddress.parse("n1=n1.test:1");
        try (ServerSocket server = RawPeer.listen()) {
            server.setSoTimeout(10_000);
            net.place("n1.test", (InetSocketAddress) server.getLocalSocketAddress());
            net.startUnnamed(
                    Samples.identity("n2", 1),
                    new Peers(
                            List.of(other.node(), own.get().node()),
                            node -> node.equals(other.node()) ? other : own.get()));
            try (RawPeer first = RawPeer.accept(server)) {
                assertThat(((Frame.Hello) first.read()).address()).isEqualTo(own.get());
                own.set(PeerAddress.parse("n2=moved.test:2"));
            }
            try (RawPeer second = RawPeer.accept(server)) {
                assertThat(((Frame.Hello) second.read()).address()).isEqualTo(own.get());
            }
        }
    }

    @Test
    void peerWithStaleDnsIsFoundAtItsSourceAddress() throws IOException {
        TestHost n1 = net.startKnowing("n1", "n2");
        TestHost n2 = net.startKnowing("n2", "n1");
        assertTalk(n1, n2);
        n2.close();
        n1.awaitEvent("disconnected n2");
        Peers known =
                Peers.at(
                        List.of(
                                PeerAddress.parse("n2=n2.test:1"),
                                PeerAddress.parse("n1=n1.test:1")));
        TestHost back = net.startUnnamed(Samples.identity("n2", 1), known);
        net.place(back.address().getAddress().getHostAddress(), back.address());
        n1.awaitEvents("connected n2", 2);
        assertTalk(n1, back);
    }

    @Test
    void wrongReportedAddressDoesNotPreventConnecting() throws IOException {
        TestHost n1 = net.startKnowing("n1", "n2");
        TestHost n3 = net.startKnowing("n3", "n1");
        assertTalk(n1, n3);
        HostIdentity liar = Samples.identity("n2", 1);
        try (RawPeer peer = RawPeer.dial(n1.address())) {
            peer.send(
                    HandshakeFrames.magic(),
                    RawPeer.frame(
                            new Frame.Hello(
                                    1,
                                    1,
                                    liar,
                                    n1.node,
                                    1,
                                    2000,
                                    PeerAddress.parse("n2=n3.test:1"),
                                    RawPeer.RELEASE)));
            assertThat(peer.read()).isInstanceOf(Frame.HelloAck.class);
            n1.awaitEvent("refused n2"); // by n3, which isn't n2
        }
        TestHost n2 = net.startKnowing("n2", "n1");
        assertTalk(n1, n2);
        assertTalk(n1, n3);
    }

    @Test
    void helloCannotAdvertiseAnotherNode() throws IOException {
        TestHost n1 = net.startKnowing("n1", "n2");
        TestHost n2 = net.startKnowing("n2", "n1");
        assertTalk(n1, n2);
        byte[] hello = // with the place of n2
                RawPeer.frame(
                        new Frame.Hello(
                                1,
                                1,
                                Samples.identity("n2", 1),
                                n1.node,
                                1,
                                2000,
                                PeerAddress.parse("n2=n2.test:1"),
                                RawPeer.RELEASE));
        byte[] asAnother =
                new String(hello, ISO_8859_1).replaceFirst("n2", "n9").getBytes(ISO_8859_1);
        try (RawPeer peer = RawPeer.dial(n1.address())) {
            peer.send(HandshakeFrames.magic(), asAnother);
            assertThat(peer.closedByOther()).isTrue();
        }
        assertThat(n1.counters().malformed()).isEqualTo(1);
        assertTalk(n1, n2);
        assertThat(n1.events).doesNotContain("disconnected n2");
    }

    @Test
    void peerIsFoundAtItsLastAddressWhileDnsIsDown() throws IOException {
        TestHost n1;
        try (ServerSocket server = RawPeer.listen()) {
            server.setSoTimeout(10_000);
            net.name("n2", (InetSocketAddress) server.getLocalSocketAddress());
            n1 = net.startKnowing("n1", "n2");
            RawPeer n2 = RawPeer.answer(server, Samples.identity("n2", 1));
            n1.awaitEvent("connected n2");
            net.forget("n2");
            for (int times = 2; times <= 4; times++) {
                n2.close();
                n2 = RawPeer.answer(server, Samples.identity("n2", 1));
                n1.awaitEvents("connected n2", times);
            }
            n2.close();
        }
        TestHost moved = net.startKnowing("n2", "n1"); // and its name is known again
        n1.awaitEvents("connected n2", 5);
        assertThat(n1.send("n2", Samples.append("n1", 1, Payload.of(1)))).isTrue();
        moved.awaitReceived(1);
    }

    @Test
    void theUsersOwnResolverIsAskedAtEachDialAndMayFail() throws IOException {
        AtomicInteger asked = new AtomicInteger();
        Peers peers =
                new Peers(
                        List.of(NodeId.of("n1"), NodeId.of("n2")),
                        node -> {
                            if (node.value().equals("n2") && asked.getAndIncrement() < 3) {
                                throw new IOException("the registry is away");
                            }
                            return new PeerAddress(node, node + "-" + asked + ".test", 1);
                        });
        TestHost n1 = net.startUnnamed(Samples.identity("n1", 1), peers);
        await().until(() -> asked.get() > 10);
        net.name("n1", n1.address());
        TestHost n2 = net.startKnowing("n2", "n1");
        for (int i = 0; i < 1000; i++) {
            net.name("n2-" + i, n2.address()); // wherever the resolver says
        }
        assertTalk(n1, n2);
    }

    @Test
    void aHostThatIsRegisteredAfterItsStartIsDialledBack() throws IOException {
        TestHost n1 = net.startKnowing("n1");
        AtomicReference<PeerAddress> registered = new AtomicReference<>();
        AtomicInteger asked = new AtomicInteger();
        Peers peers =
                new Peers(
                        List.of(NodeId.of("n1"), NodeId.of("n4")),
                        node -> {
                            if (node.value().equals("n1")) {
                                return PeerAddress.parse("n1=n1.test:1");
                            } else if (asked.getAndIncrement() % 2 == 0) {
                                throw new IOException("the registry is away");
                            }
                            return registered.get();
                        });
        TestHost n4 = net.startUnnamed(Samples.identity("n4", 1), peers);
        n4.awaitEvent("refused n1"); // which can't dial it
        net.name("n4", n4.address());
        registered.set(PeerAddress.parse("n4=n4.test:1"));
        assertTalk(n1, n4);
        assertTalk(n4, n1);
    }

    @Test
    void disconnectedUnlistedPeersAreEvictedForALiveOne() throws IOException {
        TestHost n1 = net.startKnowing("n1");
        for (int i = 0; i < PeerLinks.MAX_UNLISTED + 20; i++) {
            HostIdentity stranger = Samples.identity("stranger-" + i, 1);
            PeerAddress nowhere = new PeerAddress(stranger.node(), "nowhere.test", 1);
            try (RawPeer peer = RawPeer.dial(n1.address())) {
                peer.send(
                        HandshakeFrames.magic(),
                        RawPeer.frame(
                                new Frame.Hello(
                                        1,
                                        1,
                                        stranger,
                                        n1.node,
                                        1,
                                        2000,
                                        nowhere,
                                        RawPeer.RELEASE)));
                assertThat(peer.read()).isInstanceOf(Frame.HelloAck.class);
            }
        }
        TestHost n4 = net.startKnowing("n4", "n1");
        assertTalk(n1, n4);
    }
}
