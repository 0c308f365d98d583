package dev.lockstep.raft.client;

import dev.lockstep.raft.client.wire.Address;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.ToIntFunction;

/** A TCP relay that can discard or repeat responses or requests while its connections stay open. */
final class Link implements AutoCloseable {
    volatile boolean silent;
    volatile boolean dropsRequests;

    /**
     * How often to relay each plaintext frame. Connections that open once it is set ignore the
     * other settings.
     */
    volatile ToIntFunction<byte[]> frameCopies;

    /** Limits the bandwidth of each connection. */
    volatile long pausePerChunkNanos;

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    Link(Address target) throws IOException {
        var unused =
                threads.submit(
                        () -> {
                            while (true) {
                                Socket client = listener.accept();
                                sockets.add(client);
                                Socket host = new Socket(target.host(), target.port());
                                copy(client, host, () -> dropsRequests);
                                copy(host, client, () -> silent);
                            }
                        });
    }

    private void copy(Socket from, Socket to, BooleanSupplier discard) {
        var unused =
                threads.submit(
                        () -> {
                            try (from;
                                    to) {
                                to.setTcpNoDelay(true);
                                while (frameCopies != null) {
                                    copyFrame(from, to);
                                }
                                byte[] bytes = new byte[65_536];
                                for (int size; (size = from.getInputStream().read(bytes)) > 0; ) {
                                    if (!discard.getAsBoolean()) {
                                        to.getOutputStream().write(bytes, 0, size);
                                        LockSupport.parkNanos(pausePerChunkNanos);
                                    }
                                }
                            }
                            return null;
                        });
    }

    private void copyFrame(Socket from, Socket to) throws IOException {
        DataInputStream in = new DataInputStream(from.getInputStream());
        int length = in.readInt();
        byte[] frame = ByteBuffer.allocate(2 * Integer.BYTES + length).putInt(length).array();
        in.readFully(frame, Integer.BYTES, Integer.BYTES + length);
        for (int copies = frameCopies.applyAsInt(frame); copies > 0; copies--) {
            to.getOutputStream().write(frame);
        }
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdown();
        disconnect();
    }

    /** Breaks the open connections, and accepts new ones. */
    void disconnect() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
