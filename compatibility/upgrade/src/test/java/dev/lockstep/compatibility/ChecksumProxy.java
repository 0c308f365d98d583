package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.harness.process.ReservedPort;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Forwards the connections to one port of a host, and verifies every checksum on the way. */
final class ChecksumProxy implements AutoCloseable {
    /** Exceeds every block and frame of these tests. */
    private static final int REREAD_BYTES = 1 << 20;

    /** An end of a connection. */
    private enum Side {
        DIALER,
        HOST
    }

    /** A request for one wrong checksum, and the side that then closed the connection first. */
    private record Corruption(String dialer, Side receiver, CompletableFuture<Side> closedBy) {}

    private final ReservedPort port = new ReservedPort();
    private final InetSocketAddress target;
    private final Function<Boolean, Framing> framing;
    private final List<String> violations = new CopyOnWriteArrayList<>();
    private final AtomicReference<@Nullable Corruption> requested = new AtomicReference<>();
    private @Nullable ServerSocket listener;

    /** The function is told whether its framing reads the bytes of the dialing side. */
    ChecksumProxy(InetSocketAddress target, Function<Boolean, Framing> framing) throws IOException {
        this.target = target;
        this.framing = framing;
    }

    ReservedPort port() {
        return port;
    }

    void listen() throws IOException {
        if (listener != null && !listener.isClosed()) {
            return;
        }
        ServerSocket server = new ServerSocket();
        listener = server;
        server.setReuseAddress(true);
        server.bind(port.address());
        inBackground(
                () -> {
                    try {
                        while (true) {
                            new Connection(server.accept()).start();
                        }
                    } catch (IOException e) {
                        if (!server.isClosed()) {
                            violations.add("the proxy failed: " + e);
                        }
                    }
                });
    }

    /** Refuses connections, as the port of a killed host does. */
    void stopListening() throws IOException {
        if (listener != null) {
            listener.close();
        }
    }

    void assertEveryChecksumWasCorrect() {
        assertThat(violations).isEmpty();
    }

    /** Requires each end of a dialer's connection to send checksums, and to refuse a wrong one. */
    void assertBothSidesVerify(String dialer) throws InterruptedException {
        assertEveryChecksumWasCorrect();
        for (Side receiver : Side.values()) {
            var corruption = new Corruption(dialer, receiver, new CompletableFuture<>());
            requested.set(corruption);
            Await.until(
                    () -> "nothing with a checksum was sent: " + corruption + " " + violations,
                    () -> requested.get() == null);
            Await.until(
                    () -> "a wrong checksum was accepted: " + corruption,
                    corruption.closedBy()::isDone);
            assertThat(corruption.closedBy()).isCompletedWithValue(receiver);
        }
    }

    private final class Connection {
        private final Socket dialing;
        private final Socket host = new Socket();
        private final CompletableFuture<Side> closedBy = new CompletableFuture<>();
        private volatile @Nullable String dialer;

        Connection(Socket dialing) {
            this.dialing = dialing;
        }

        void start() {
            try {
                dialing.setTcpNoDelay(true);
                host.setTcpNoDelay(true);
                host.connect(target);
                inBackground(() -> forward(Side.DIALER, Side.HOST));
                inBackground(() -> forward(Side.HOST, Side.DIALER));
            } catch (IOException e) {
                close(Side.HOST); // it is still starting
            }
        }

        private void forward(Side sender, Side receiver) {
            Framing units = framing.apply(sender == Side.DIALER);
            Side inUse = sender;
            try {
                var in =
                        new DataInputStream(
                                new BufferedInputStream(socket(sender).getInputStream()));
                OutputStream out = socket(receiver).getOutputStream();
                try {
                    while (true) {
                        in.mark(REREAD_BYTES);
                        byte[] bytes = units.read(in);
                        if (sender == Side.DIALER) {
                            dialer = units.dialer();
                        }
                        corruptIfRequested(units, bytes, receiver);
                        inUse = receiver;
                        out.write(bytes);
                        inUse = sender;
                    }
                } catch (AssertionError e) {
                    violations.add(
                            sender + " of the connection from " + dialer + ": " + e.getMessage());
                    // The cluster keeps working, so the test reports this instead of a timeout.
                    in.reset();
                    in.transferTo(out);
                }
            } catch (IOException e) {
                // The side in use has closed its connection.
            } finally {
                close(inUse);
            }
        }

        private void corruptIfRequested(Framing units, byte[] bytes, Side receiver) {
            Corruption wanted = requested.get();
            if (wanted != null
                    && wanted.receiver() == receiver
                    && wanted.dialer().equals(dialer)
                    && !closedBy.isDone()
                    && units.corrupt(bytes)
                    && requested.compareAndSet(wanted, null)) {
                var unused = closedBy.thenAccept(wanted.closedBy()::complete);
            }
        }

        private Socket socket(Side side) {
            return side == Side.DIALER ? dialing : host;
        }

        private void close(Side cause) {
            closedBy.complete(cause);
            for (Closeable socket : List.of(dialing, host)) {
                try {
                    socket.close();
                } catch (IOException e) {
                    violations.add("the proxy failed: " + e);
                }
            }
        }
    }

    private static void inBackground(Runnable task) {
        Thread thread = new Thread(task, "checksum-proxy");
        thread.setDaemon(true);
        thread.start();
    }

    /** A connection ends with the process at either of its ends. */
    @Override
    public void close() throws IOException {
        stopListening();
        port.close();
    }
}
