package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.transport.netty.connection.ConnectionSettings;
import dev.lockstep.raft.transport.netty.tls.KeySources;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Hosts on loopback, each on a port that the system chose. Their names are {@code n1.test} and so
 * on, and are looked up here, so that no port must be known before somebody listens on it.
 */
public final class TestNet implements AutoCloseable {
    static final NettyOptions FAST =
            NettyOptions.defaults()
                    .with()
                    .bindAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                    .backoff(Duration.ofMillis(1), Duration.ofMillis(20))
                    .build();

    private final Map<String, InetSocketAddress> names = new ConcurrentHashMap<>();
    private final List<TestHost> hosts = new ArrayList<>();
    private final List<PeerAddress> peers = new ArrayList<>();

    /** Runs first in each lookup. */
    volatile Consumer<PeerAddress> onLookUp = peer -> {};

    public TestNet(String... nodes) {
        for (String node : nodes) {
            peers.add(new PeerAddress(NodeId.of(node), node + ".test", 1));
        }
    }

    TestHost start(String node) throws IOException {
        return start(Samples.identity(node, 1), FAST);
    }

    TestHost start(HostIdentity identity, NettyOptions options) throws IOException {
        return start(identity, options, null, SslProvider.JDK);
    }

    /**
     * @param tls null for plaintext
     */
    TestHost start(
            HostIdentity identity, NettyOptions options, TlsOptions tls, SslProvider provider)
            throws IOException {
        TestHost host = startUnnamed(identity, options, tls, provider);
        name(identity.node().value(), host.address());
        return host;
    }

    /** A host that knows just those. */
    public TestHost startKnowing(String node, String... others) throws IOException {
        return startAt(node, node, others);
    }

    /** The same with TLS. */
    TestHost startKnowing(String node, TlsOptions tls, SslProvider provider, String... others)
            throws IOException {
        return startAt(node, node, tls, provider, others);
    }

    /**
     * @param place says that it is there, instead of at the place of its name
     */
    public TestHost startAt(String place, String node, String... others) throws IOException {
        return startAt(place, node, null, SslProvider.JDK, others);
    }

    private TestHost startAt(
            String place, String node, TlsOptions tls, SslProvider provider, String... others)
            throws IOException {
        List<PeerAddress> known = new ArrayList<>();
        known.add(new PeerAddress(NodeId.of(node), place + ".test", 1));
        for (String other : others) {
            known.add(new PeerAddress(NodeId.of(other), other + ".test", 1));
        }
        TestHost host =
                startUnnamed(Samples.identity(node, 1), FAST, tls, provider, Peers.at(known));
        name(place, host.address());
        return host;
    }

    public TestHost startUnnamed(HostIdentity identity, Peers known) throws IOException {
        return startUnnamed(identity, FAST, null, SslProvider.JDK, known);
    }

    /** Nobody finds it by its name. */
    TestHost startUnnamed(HostIdentity identity, NettyOptions options) throws IOException {
        return startUnnamed(identity, options, null, SslProvider.JDK);
    }

    private TestHost startUnnamed(
            HostIdentity identity, NettyOptions options, TlsOptions tls, SslProvider provider)
            throws IOException {
        return startUnnamed(identity, options, tls, provider, Peers.at(peers));
    }

    private TestHost startUnnamed(
            HostIdentity identity,
            NettyOptions options,
            TlsOptions tls,
            SslProvider provider,
            Peers known)
            throws IOException {
        TestHost host =
                new TestHost(
                        identity.node(), new NettyTransport(options, tls, provider, this::lookUp));
        hosts.add(host);
        host.transport.start(identity, known, host);
        return host;
    }

    public static ConnectionSettings settings(NettyOptions options) {
        return options.settings();
    }

    public static KeySources keySources(TlsOptions options) {
        return NettyTransport.keySources(options);
    }

    List<PeerAddress> peers() {
        return peers;
    }

    public void name(String node, InetSocketAddress address) {
        place(node + ".test", address);
    }

    /**
     * @param host as a peer's address has it
     */
    public void place(String host, InetSocketAddress address) {
        names.put(host, address);
    }

    public void forget(String node) {
        names.remove(node + ".test");
    }

    InetSocketAddress lookUp(PeerAddress peer, int dial) throws UnknownHostException {
        onLookUp.accept(peer);
        InetSocketAddress address = names.get(peer.host());
        if (address == null) {
            throw new UnknownHostException(peer.host());
        }
        return address;
    }

    @Override
    public void close() {
        hosts.forEach(TestHost::close);
    }
}
