package dev.lockstep.raft.harness.process;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One connection through a {@link LinkProxy}, with a thread for each direction. */
final class ProxiedConnection {
    private static final Logger LOG = LoggerFactory.getLogger(ProxiedConnection.class);
    private static final int CHUNK_BYTES = 16 * 1024;
    private static final int MAX_DELAYED_CHUNKS = 4096;
    private static final int CONNECT_TIMEOUT_MILLIS = 10_000;
    private static final byte TLS_HANDSHAKE = 22;

    private final Socket dialer;
    private final Socket acceptor = new Socket(Proxy.NO_PROXY);
    private final HandshakeFilter handshake = new HandshakeFilter();
    private final Runnable onTls;
    private final Consumer<ProxiedConnection> onClose;
    private volatile long delayNanos;
    private volatile boolean silent;
    private boolean stalled;
    private boolean closed;

    private record Chunk(ByteBuffer bytes, long dueNanos) {}

    private interface Transfer {
        void run() throws IOException, InterruptedException;
    }

    ProxiedConnection(Socket dialer, Runnable onTls, Consumer<ProxiedConnection> onClose) {
        this.dialer = dialer;
        this.onTls = onTls;
        this.onClose = onClose;
    }

    static void startThread(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
    }

    void start(String name, InetSocketAddress target) {
        startThread(
                name + "-out",
                () -> {
                    run(
                            () -> {
                                if (!silent) {
                                    dialer.setTcpNoDelay(true);
                                    acceptor.setTcpNoDelay(true);
                                    acceptor.connect(target, CONNECT_TIMEOUT_MILLIS);
                                    startThread(name + "-in", () -> run(this::forwardResponses));
                                    forwardRequests();
                                }
                            });
                    if (silent) {
                        run(this::discardRequests);
                    }
                    close();
                });
    }

    synchronized void configure(boolean stalled, Duration delay) {
        this.stalled = stalled;
        delayNanos = delay.toNanos();
        notifyAll();
    }

    /** Discards all bytes from now on. The dialing side does not learn if the other side closes. */
    synchronized void silence() {
        silent = true;
        notifyAll();
    }

    /**
     * Runs one direction to its end, which closes the connection once the link lets that through.
     */
    private void run(Transfer transfer) {
        try {
            try {
                transfer.run();
            } catch (IOException e) {
                LOG.trace("A proxied connection ended", e); // nodes are killed all the time
            }
            awaitPassable();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (!silent) {
            close();
        }
    }

    private void forwardRequests() throws IOException, InterruptedException {
        byte[] first = handshake.request(dialer.getInputStream());
        if (first[0] == TLS_HANDSHAKE) {
            onTls.run();
        }
        Deque<Chunk> delayed = new ArrayDeque<>(List.of(chunk(first)));
        byte[] buffer = new byte[CHUNK_BYTES];
        boolean open = true;
        while (open || !delayed.isEmpty()) {
            Chunk next = delayed.peek();
            long waitMillis =
                    next == null
                            ? 0
                            : TimeUnit.NANOSECONDS.toMillis(next.dueNanos() - System.nanoTime());
            if (next != null && waitMillis <= 0) {
                send(acceptor, delayed.remove().bytes());
            } else if (open && delayed.size() < MAX_DELAYED_CHUNKS) {
                int count = readRequest(buffer, waitMillis);
                open = count >= 0;
                if (count > 0) {
                    delayed.add(chunk(Arrays.copyOf(buffer, count)));
                }
            } else {
                Thread.sleep(waitMillis);
            }
        }
    }

    private Chunk chunk(byte[] bytes) {
        return new Chunk(ByteBuffer.wrap(bytes), System.nanoTime() + delayNanos);
    }

    /** Returns 0 on timeout. A timeout of 0 is infinite. */
    private int readRequest(byte[] buffer, long timeoutMillis) throws IOException {
        dialer.setSoTimeout((int) Math.min(timeoutMillis, Integer.MAX_VALUE));
        try {
            return dialer.getInputStream().read(buffer);
        } catch (SocketTimeoutException e) {
            return 0;
        }
    }

    private void discardRequests() throws IOException {
        dialer.setSoTimeout(0);
        dialer.getInputStream().transferTo(OutputStream.nullOutputStream());
    }

    private void forwardResponses() throws IOException, InterruptedException {
        InputStream in = acceptor.getInputStream();
        send(dialer, ByteBuffer.wrap(handshake.response(in)));
        byte[] buffer = new byte[CHUNK_BYTES];
        for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
            send(dialer, ByteBuffer.wrap(buffer, 0, count));
        }
    }

    @SuppressWarnings("ByteBufferBackingArray") // wrapped at offset 0
    private void send(Socket to, ByteBuffer bytes) throws IOException, InterruptedException {
        awaitPassable();
        if (!silent) {
            to.getOutputStream().write(bytes.array(), 0, bytes.limit());
        }
    }

    private synchronized void awaitPassable() throws InterruptedException {
        while (stalled && !silent && !closed) {
            wait();
        }
    }

    synchronized void close() {
        closed = true;
        close(dialer);
        close(acceptor);
        onClose.accept(this);
        notifyAll();
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            LOG.warn("Cannot close {}", socket, e);
        }
    }
}
