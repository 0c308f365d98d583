package com.example.plugins;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.PeerResolver;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.transport.netty.WireFrames;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A transport on blocking sockets, without TLS. A host sends on the connections that it dials and
 * receives on those that it accepts, with a thread for each.
 */
@SuppressWarnings("NullAway.Init") // start sets the resolver and the handshake
final class SocketTransport implements Transport {
    private static final Logger LOG = LoggerFactory.getLogger(SocketTransport.class);
    private static final long REDIAL_MILLIS = 200;

    private final Map<NodeId, Peer> peers = new ConcurrentHashMap<>();
    private final Set<Closeable> sockets = ConcurrentHashMap.newKeySet();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private PeerResolver resolver;
    private Handshake handshake;

    private static final class Peer {
        volatile @Nullable PeerAddress advertised;
        volatile @Nullable SendQueue queue;
        volatile @Nullable Socket accepted;
        volatile Closeable dialed = () -> {};
    }

    @Override
    public void start(HostIdentity identity, Peers known, Receiver receiver) throws IOException {
        resolver = known.resolver();
        PeerAddress own = Objects.requireNonNull(resolver.resolve(identity.node()), "own address");
        handshake = new Handshake(identity, own, receiver.peerBoots(), receiver);
        ServerSocket server = new ServerSocket();
        sockets.add(server);
        server.setReuseAddress(true);
        server.bind(new InetSocketAddress(own.host(), own.port()));
        spawn(() -> repeat(1, () -> accept(server)));
        known.nodes().forEach(this::connectUnlisted);
    }

    @Override
    public boolean connectUnlisted(NodeId node) {
        Peer peer = new Peer();
        if (!node.equals(handshake.self().node()) && peers.putIfAbsent(node, peer) == null) {
            spawn(() -> repeat(REDIAL_MILLIS, () -> dial(node, peer)));
        }
        return true;
    }

    private void dial(NodeId node, Peer peer) throws IOException, InterruptedException {
        PeerAddress address = addressOf(node, peer);
        Socket socket = new Socket();
        Closeable closing = closedWithTransport(socket);
        try (closing) {
            socket.connect(
                    new InetSocketAddress(address.host(), address.port()),
                    FramedSocket.TIMEOUT_MILLIS);
            FramedSocket connection = new FramedSocket(socket);
            handshake.run(connection, node);
            SendQueue queue = new SendQueue();
            peer.queue = queue;
            peer.dialed = socket;
            handshake.receiver().connected(node);
            try {
                while (true) {
                    connection.write(queue.take());
                }
            } finally {
                peer.queue = null;
                handshake.receiver().disconnected(node);
            }
        }
    }

    private PeerAddress addressOf(NodeId node, Peer peer) throws IOException {
        PeerAddress address = null;
        try {
            address = resolver.resolve(node);
        } catch (IOException e) {
            LOG.debug("The lookup of {} failed", node, e);
        }
        address = address == null ? peer.advertised : address;
        if (address == null) {
            throw new IOException("no address is known for " + node);
        }
        return address;
    }

    private void accept(ServerSocket server) throws IOException {
        Socket socket = server.accept();
        Closeable closing = closedWithTransport(socket);
        spawn(
                () -> {
                    try (closing) {
                        receive(socket);
                    }
                });
    }

    private void receive(Socket socket) throws IOException, InterruptedException {
        FramedSocket connection = new FramedSocket(socket);
        PeerAddress address = handshake.run(connection, null);
        connectUnlisted(address.node());
        Peer peer = Objects.requireNonNull(peers.get(address.node()));
        peer.advertised = address;
        Socket previous = peer.accepted;
        peer.accepted = socket;
        if (previous != null) {
            previous.close();
        }
        WireFrames frames = new WireFrames();
        synchronized (peer) { // keeps the order, by waiting for the previous connection's thread
            try {
                while (true) {
                    deliver(frames, connection.read(), address.node());
                }
            } finally {
                peer.dialed.close(); // writes to a vanished machine would succeed for minutes
            }
        }
    }

    private void deliver(WireFrames frames, byte[] frame, NodeId from) {
        try {
            if (frame.length > 0) {
                handshake.receiver().received(frames.decode(frame, from));
                handshake.receiver().endOfBatch();
            }
        } catch (IOException e) {
            LOG.debug("Dropped a message of a later release from {}", from, e);
        }
    }

    @Override
    public boolean send(NodeId to, Envelope envelope) {
        Peer peer = peers.get(to);
        SendQueue queue = peer == null ? null : peer.queue;
        return queue != null && queue.offer(envelope);
    }

    @Override
    public List<X509Certificate> trustedAuthorities() {
        return List.of();
    }

    @Override
    public void flush() {} // the sending threads do not wait for it

    @Override
    public long maxMessageBytes() {
        return FramedSocket.MAX_FRAME_BYTES;
    }

    @Override
    public @Nullable EventLoop loop() {
        return null;
    }

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    private void repeat(long pauseMillis, Task task) throws InterruptedException {
        while (!threads.isShutdown()) {
            attempt(task);
            Thread.sleep(pauseMillis);
        }
    }

    private synchronized void spawn(Task task) {
        if (!threads.isShutdown()) {
            threads.execute(() -> attempt(task));
        }
    }

    private static void attempt(Task task) {
        try {
            task.run();
        } catch (IOException | RuntimeException e) {
            LOG.debug("A connection has failed", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized Closeable closedWithTransport(Socket socket) throws IOException {
        if (threads.isShutdown()) {
            socket.close();
        }
        sockets.add(socket);
        return () -> {
            sockets.remove(socket);
            socket.close();
        };
    }

    @Override
    public void close() {
        synchronized (this) {
            threads.shutdownNow();
            sockets.forEach(socket -> attempt(socket::close));
        }
        attempt(() -> threads.awaitTermination(1, TimeUnit.MINUTES));
    }
}
