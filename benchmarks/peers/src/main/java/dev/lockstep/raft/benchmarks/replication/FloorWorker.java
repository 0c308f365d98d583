package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.process.RequestLoop;
import dev.lockstep.raft.benchmarks.replication.load.Load;
import dev.lockstep.raft.benchmarks.replication.load.LoadGenerator;
import dev.lockstep.raft.benchmarks.replication.load.Measurement;
import dev.lockstep.raft.benchmarks.replication.load.Payloads;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The main class of a process that measures the disk or the loopback network alone. */
public final class FloorWorker {
    private static final int BLOCK_BYTES = 4_096;
    private static final long FILE_BYTES = 64L << 20;

    record Request(Action action, int port, long millis) {}

    enum Action {
        SYNC,
        LISTEN,
        PING
    }

    private final ByteBuffer block = ByteBuffer.allocateDirect(BLOCK_BYTES);
    private final FileChannel file;
    private long written;

    private FloorWorker() throws IOException {
        file =
                FileChannel.open(
                        Path.of("blocks"),
                        StandardOpenOption.CREATE_NEW,
                        StandardOpenOption.WRITE,
                        StandardOpenOption.DELETE_ON_CLOSE);
        block.put(Payloads.RANDOM.next(BLOCK_BYTES));
        // Allocates the file, so that a sync has no metadata to write.
        while (written < FILE_BYTES) {
            writeBlock();
        }
        file.force(true);
    }

    public static void main(String[] arguments) throws Exception {
        RequestLoop.serve(Request.class, () -> new FloorWorker()::handle);
    }

    private Object handle(Request request) throws Exception {
        Duration length = Duration.ofMillis(request.millis());
        return switch (request.action()) {
            case SYNC -> measure(this::sync, length);
            case LISTEN -> listen();
            case PING -> ping(request.port(), length);
        };
    }

    private void writeBlock() throws IOException {
        written += file.write(block.clear().putLong(0, written), written % FILE_BYTES);
    }

    private CompletableFuture<?> sync() throws IOException {
        writeBlock();
        file.force(false);
        return CompletableFuture.completedFuture(true);
    }

    private static int listen() throws IOException {
        ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        new Thread(() -> echo(listener), "echo").start();
        return listener.getLocalPort();
    }

    private static void echo(ServerSocket listener) {
        try (listener;
                Socket socket = listener.accept()) {
            socket.setTcpNoDelay(true);
            socket.getInputStream().transferTo(socket.getOutputStream());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Measurement ping(int port, Duration length) throws Exception {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setTcpNoDelay(true);
            byte[] message = new byte[Load.DEFAULT_BYTES];
            var in = new DataInputStream(socket.getInputStream());
            return measure(
                    () -> {
                        socket.getOutputStream().write(message);
                        in.readFully(message);
                        return CompletableFuture.completedFuture(true);
                    },
                    length);
        }
    }

    private static Measurement measure(LoadGenerator.Operation operation, Duration length)
            throws Exception {
        new LoadGenerator(Load.writes(1), operation).run(length.dividedBy(2), Long.MAX_VALUE, 1);
        return new LoadGenerator(Load.writes(1), operation).run(length, Long.MAX_VALUE, 1);
    }
}
