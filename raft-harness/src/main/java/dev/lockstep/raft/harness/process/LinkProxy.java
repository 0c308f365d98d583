package dev.lockstep.raft.harness.process;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A TCP proxy for the connections that one node opens to another. Lockstep sends messages only on
 * connections that it opened, so this is one direction of their link. Thread-safe.
 */
final class LinkProxy implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(LinkProxy.class);

    private final String name;
    private final InetSocketAddress target;
    private final ServerSocket listener;
    private final Set<ProxiedConnection> connections = ConcurrentHashMap.newKeySet();

    /** Connections opened during a cut. They never reach the target, and healing closes them. */
    private final List<ProxiedConnection> unanswered = new ArrayList<>();

    private boolean cut;
    private Duration delay = Duration.ZERO;
    private volatile boolean sawTls;

    LinkProxy(String name, InetSocketAddress target) throws IOException {
        this.name = name;
        this.target = target;
        listener = new ServerSocket(0, 0, target.getAddress());
        ProxiedConnection.startThread("proxy-" + name, this::acceptAll);
    }

    InetSocketAddress address() {
        return new InetSocketAddress(target.getAddress(), listener.getLocalPort());
    }

    /** Returns whether a connection used TLS, which hides the addresses in its handshake. */
    boolean sawTls() {
        return sawTls;
    }

    /** Returns the number of connection attempts since the link was cut. */
    synchronized int unansweredAttempts() {
        return unanswered.size();
    }

    /** Stalls all traffic. Connections that survive deliver it after healing, as TCP does. */
    synchronized void cut() {
        cut = true;
        connections.forEach(connection -> connection.configure(cut, delay));
    }

    /** Delays the bytes that travel to the target, without limiting their rate. */
    synchronized void slow(Duration delay) {
        this.delay = delay;
        connections.forEach(connection -> connection.configure(cut, delay));
    }

    /** Silences the open connections permanently. New connections work. */
    synchronized void halfOpen() {
        connections.forEach(ProxiedConnection::silence);
    }

    synchronized void heal() {
        cut = false;
        unanswered.forEach(ProxiedConnection::close);
        unanswered.clear();
        slow(Duration.ZERO);
    }

    private void acceptAll() {
        while (!listener.isClosed()) {
            try {
                open(listener.accept());
            } catch (IOException e) {
                if (!listener.isClosed()) {
                    LOG.warn("The proxy {} failed to accept a connection", name, e);
                }
            }
        }
    }

    private synchronized void open(Socket dialer) throws IOException {
        if (listener.isClosed()) {
            dialer.close();
            return;
        }
        ProxiedConnection connection =
                new ProxiedConnection(dialer, () -> sawTls = true, connections::remove);
        connections.add(connection);
        connection.configure(cut, delay);
        if (cut) {
            connection.silence();
            unanswered.add(connection);
        }
        connection.start("proxy-" + name, target);
    }

    @Override
    public synchronized void close() throws IOException {
        connections.forEach(ProxiedConnection::close);
        listener.close();
    }
}
