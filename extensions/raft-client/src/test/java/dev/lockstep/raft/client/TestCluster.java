package dev.lockstep.raft.client;

import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.PublishingStateMachine;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.junit.jupiter.api.condition.OS;

/** Real hosts on loopback, each with a client server and a group named "g". */
final class TestCluster implements AutoCloseable {
    /** Long enough that a stalled JVM does not change the leader. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(3);

    final Map<String, RaftHost> hosts = new TreeMap<>();
    final Map<String, ClientServer> servers = new TreeMap<>();
    final Map<String, Link> links = new TreeMap<>();
    final Map<String, String> peers = new TreeMap<>();
    final RaftOptions.Builder options =
            RaftOptions.defaults().with().electionTimeout(ELECTION_TIMEOUT);
    final Set<String> partitioned = ConcurrentHashMap.newKeySet();
    Function<String, Transport> transports =
            node -> new Partitionable(node, NettyTransport.plaintext(), partitioned);
    private final List<Socket> heldPorts = new ArrayList<>();
    private final List<RaftClient> clients = new ArrayList<>();
    private final Path directory;

    TestCluster(Path directory) {
        this.directory = directory;
    }

    /**
     * Counts commands, and publishes the count under the command's text. A query is a response
     * size, or empty for the count.
     */
    static class Counter implements PublishingStateMachine {
        static final Payload ESSENTIAL = Payload.of("keep-alive");

        private long count;

        @Override
        public boolean isEssential(Payload command) {
            return command.equals(ESSENTIAL);
        }

        @Override
        public Payload apply(Command command, EventSink events) {
            events.publish(command.payload().asString(), Payload.of(++count));
            return Payload.of(count);
        }

        @Override
        public Payload query(Payload query) {
            return query.size() == 0
                    ? Payload.of(count)
                    : Payload.wrap(new byte[(int) query.asLong()]);
        }

        @Override
        public SnapshotSource snapshot() {
            long value = count;
            return out -> out.writeLong(value);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }

    private record Partitionable(String node, Transport real, Set<String> partitioned)
            implements Transport {
        @Override
        public void start(HostIdentity self, Peers peers, Receiver receiver) throws IOException {
            real.start(self, peers, receiver);
        }

        @Override
        public EventLoop loop() {
            return real.loop();
        }

        @Override
        public boolean send(NodeId to, Envelope envelope) {
            return partitioned.contains(node)
                    || partitioned.contains(to.value())
                    || real.send(to, envelope);
        }

        @Override
        public List<X509Certificate> trustedAuthorities() {
            return real.trustedAuthorities();
        }

        @Override
        public void flush() {
            real.flush();
        }

        @Override
        public void close() {
            real.close();
        }
    }

    void start(String... nodes) throws IOException {
        for (String node : nodes) {
            reserve(node);
        }
        for (String node : nodes) {
            host(node).open("g", new Counter());
        }
        for (String node : nodes) {
            local(node).awaitReady().join();
        }
    }

    /** Works like the testkit's {@code HeldPorts}, whose build this module does not wait for. */
    void reserve(String node) throws IOException {
        Socket holder = new Socket();
        heldPorts.add(holder);
        holder.setReuseAddress(true);
        holder.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        peers.put(node, node + "=127.0.0.1:" + holder.getLocalPort());
        if (!OS.LINUX.isCurrentOs()) {
            holder.close();
        }
    }

    RaftHost.Builder builder(String node) {
        return RaftHost.builder()
                .cluster("test")
                .node(node)
                .peers(String.join(",", peers.values()))
                .options(options.build())
                .storage(FileStorage.in(directory.resolve(node)).withSegmentBytes(4 << 20))
                .transport(transports.apply(node));
    }

    RaftHost host(String node) throws IOException {
        hosts.put(node, builder(node).start());
        return hosts.get(node);
    }

    RaftGroup local(String node) {
        return hosts.get(node).group("g");
    }

    String serve(String node, ClientServer.Builder builder) throws IOException {
        servers.put(node, builder.listen("127.0.0.1:0").start(hosts.get(node)));
        return servers.get(node).address();
    }

    /** Serves through a link that the test can silence, and returns the link's address. */
    String serve(String node) throws IOException {
        Link link = new Link(Address.parse(serve(node, ClientServer.builder())));
        links.put(node, link);
        hosts.get(node).advertise("client", link.address());
        return link.address();
    }

    /** Starts a second server, and waits until the host advertises its address. */
    void serveOnAnotherPort(String node) throws IOException {
        String address = serve(node, ClientServer.builder());
        until(() -> address.equals(hosts.get(node).attributes(NodeId.of(node)).get("client")));
    }

    void awaitAddresses() {
        hosts.values()
                .forEach(
                        host ->
                                links.forEach(
                                        (node, link) ->
                                                until(
                                                        () ->
                                                                link.address()
                                                                        .equals(
                                                                                host.attributes(
                                                                                                NodeId
                                                                                                        .of(
                                                                                                                node))
                                                                                        .get(
                                                                                                "client")))));
    }

    RaftClient client(RaftClient.Builder builder) {
        RaftClient client = builder.build();
        clients.add(client);
        return client;
    }

    GroupClient remote(RaftClient.Builder builder) {
        return client(builder).group("g");
    }

    static RaftClient.Builder seeded(String... seeds) {
        return RaftClient.builder().cluster("test").seeds(seeds).timeout(Duration.ofSeconds(30));
    }

    static void until(BooleanSupplier condition) {
        long deadline = System.nanoTime() + Duration.ofSeconds(30).toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("the condition never held");
            }
            LockSupport.parkNanos(2_000_000);
        }
    }

    /** Waits for a call, and returns its failure or null. */
    static RaftException failure(CompletableFuture<?> call) {
        return call.orTimeout(40, TimeUnit.SECONDS)
                .handle(
                        (value, cause) ->
                                cause == null
                                        ? null
                                        : Objects.requireNonNull(
                                                RaftException.in(cause), cause::toString))
                .join();
    }

    static NotDone.Reason reason(CompletableFuture<?> call) {
        return ((NotDone) failure(call)).reason();
    }

    @Override
    public void close() throws IOException {
        for (Link link : links.values()) {
            link.close();
        }
        clients.forEach(RaftClient::close);
        servers.values().forEach(ClientServer::close);
        for (RaftHost host : hosts.values()) {
            host.close();
        }
        for (Socket holder : heldPorts) {
            holder.close();
        }
    }
}
