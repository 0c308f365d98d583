package dev.lockstep.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.transport.netty.address.ExplainingResolver;
import dev.lockstep.raft.transport.netty.address.LoopbackCheck;
import dev.lockstep.raft.transport.netty.address.NameLookup;
import dev.lockstep.raft.transport.netty.platform.Dependencies;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StartupTest {
    private static final HostIdentity SELF = Samples.identity("starter", 1);
    private static final Peers PEERS = Peers.at(List.of(PeerAddress.parse("starter=a.test:1")));

    private static void start(Transport transport) throws IOException {
        transport.start(SELF, PEERS, new TestHost(SELF.node(), null));
    }

    @ParameterizedTest
    @CsvSource({"io.netty, netty-bom", "com.google.protobuf, protobuf-java 3.25"})
    void missingLibraryFailsTheStart(String hidden, String remedy) throws Exception {
        Transport transport =
                (Transport)
                        without(hidden)
                                .loadClass(NettyTransport.class.getName())
                                .getMethod("plaintext")
                                .invoke(null);
        assertThatThrownBy(() -> transport.start(SELF, Peers.at(List.of()), null))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(remedy);
    }

    /** Fails as protobuf-java 3.25 does with {@code --sun-misc-unsafe-memory-access=deny}. */
    private static final class NeedsUnsafe {
        static final int OFFSET = arrayBaseOffset();

        private static int arrayBaseOffset() {
            throw new UnsupportedOperationException("arrayBaseOffset");
        }
    }

    @Test
    void deniedUnsafeNamesAProtobufThatWorks() {
        for (int start = 1; start <= 2; start++) {
            var error =
                    (LinkageError) catchThrowable(() -> assertThat(NeedsUnsafe.OFFSET).isZero());
            assertThat(Dependencies.incompatibleProtobuf(error))
                    .as("start %d", start)
                    .hasMessageContainingAll("protobuf-java 4.36.2", "memory-access=allow")
                    .hasMessageNotContaining("3.25");
        }
    }

    /** Loads the transport again, with one package hidden from it. */
    private static ClassLoader without(String hidden) {
        return new ClassLoader(StartupTest.class.getClassLoader()) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve)
                    throws ClassNotFoundException {
                if (name.startsWith(hidden)) {
                    throw new ClassNotFoundException(name);
                }
                if (!name.startsWith(NettyTransport.class.getPackageName())) {
                    return super.loadClass(name, resolve);
                }
                try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
                    byte[] code = in.readAllBytes();
                    return defineClass(name, code, 0, code.length);
                } catch (IOException e) {
                    throw new ClassNotFoundException(name, e);
                }
            }
        };
    }

    @ParameterizedTest
    @CsvSource({"4.1.99.Final, 4.1.99.Final, or later", "4.1.120.Final, 4.2.1.Final, mixed"})
    void unsupportedNettyIsNamed(String common, String handler, String cause) {
        Map<String, String> versions = Map.of("netty-common", common, "netty-handler", handler);
        assertThatThrownBy(() -> Dependencies.checkNettyVersions(versions))
                .hasMessageContainingAll(cause, "netty-common=" + common, "netty-bom");
    }

    @Test
    void interruptedStartSaysSoAndStopsItsThreads() {
        Thread.currentThread().interrupt();
        Throwable failure = catchThrowable(() -> start(NettyTransport.plaintext(TestNet.FAST)));
        assertThat(Thread.interrupted()).isTrue();
        assertThat(failure)
                .isInstanceOf(InterruptedIOException.class)
                .hasMessageContaining("interrupted");
        await().until(
                        () ->
                                Thread.getAllStackTraces().keySet().stream()
                                        .noneMatch(t -> t.getName().endsWith("-starter")));
    }

    @Test
    void failedLookupNamesTheQuery() {
        NameLookup failing =
                (peer, dial) -> {
                    throw new UnknownHostException("try again");
                };
        assertThatThrownBy(
                        () ->
                                start(
                                        new NettyTransport(
                                                NettyOptions.defaults(), null, null, failing)))
                .hasMessageContaining("DNS lookup (A/AAAA) of 'a.test' failed: try again");
        Peers srv =
                NettyTransport.explaining(
                        new Peers(PEERS.nodes(), SrvResolver.of("_raft._tcp.test")));
        assertThat(ExplainingResolver.explainAbsence(srv.resolver(), SELF.node()))
                .contains("(SRV) of '_raft._tcp.test'", "starter.*");
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.1.1, 192.0.2.1, true",
        "::1, 192.0.2.1, true",
        "127.0.1.1, 127.0.0.1, false",
        "0.0.0.0, 192.0.2.1, false"
    })
    void loopbackWarningNeedsARemotePeer(String bound, String peer, boolean warns) {
        NodeId other = NodeId.of("n2");
        LoopbackCheck check = new LoopbackCheck(SELF.node(), false);
        check.listensOn(new InetSocketAddress(bound, 7100));
        check.dials(other, new InetSocketAddress(peer, 1));
        assertThat(check.findings(node -> false))
                .hasSize(warns ? 1 : 0)
                .allMatch(each -> each.remedy().contains("transport.bind-address=0.0.0.0:7100"));
        assertThat(check.findings(other::equals)).as("behind a proxy").isEmpty();
        check.dials(other, new InetSocketAddress(InetAddress.getLoopbackAddress(), 1));
        assertThat(check.findings(node -> false)).as("after the peer has moved").isEmpty();
    }

    @Test
    void guessedAddressThatLeadsBackIsNotReportedAsARefusal() throws IOException {
        try (TestNet net = new TestNet()) {
            TestHost n1 = net.startKnowing("n1");
            net.place("127.0.0.1", n1.address());
            AtomicInteger guesses = new AtomicInteger();
            net.onLookUp = peer -> guesses.addAndGet(peer.host().equals("127.0.0.1") ? 1 : 0);
            TestHost n2 =
                    net.startUnnamed(
                            Samples.identity("n2", 1), Peers.at(new TestNet("n1", "n2").peers()));
            await().until(() -> guesses.get() >= 2);
            net.name("n2", n2.address());
            n1.awaitEvent("connected n2");
            assertThat(n1.refusals).isEmpty();
        }
    }
}
