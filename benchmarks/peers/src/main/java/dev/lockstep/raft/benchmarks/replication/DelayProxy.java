package dev.lockstep.raft.benchmarks.replication;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A loopback TCP proxy that delays both directions. It keeps reading while earlier bytes wait, so
 * pipelined messages are each delayed once.
 */
final class DelayProxy implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DelayProxy.class);
    private static final int CHUNK_BYTES = 64 * 1_024;

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    private final ServerSocket listener;
    private final int targetPort;
    private final long delayNanos;

    DelayProxy(int port, int targetPort, Duration delay) throws IOException {
        listener = new ServerSocket(port, 0, InetAddress.getLoopbackAddress());
        this.targetPort = targetPort;
        delayNanos = delay.toNanos();
        spawn(this::accept);
    }

    int port() {
        return listener.getLocalPort();
    }

    /** Stops accepting. A connection ends when either of its ends closes it. */
    @Override
    public void close() throws IOException {
        listener.close();
    }

    private void accept() throws IOException {
        while (!listener.isClosed()) {
            Socket client = listener.accept();
            spawn(() -> connect(client));
        }
    }

    private void connect(Socket client) throws IOException, InterruptedException {
        try (client;
                Socket server = new Socket(InetAddress.getLoopbackAddress(), targetPort)) {
            spawn(() -> forward(server, client));
            forward(client, server);
        }
    }

    private void forward(Socket from, Socket to) throws IOException, InterruptedException {
        // The benchmark's limit on operations in flight bounds this queue.
        BlockingQueue<Task> writes = new LinkedBlockingQueue<>();
        spawn(() -> read(from, to, writes));
        try (to) {
            to.setTcpNoDelay(true);
            while (!to.isClosed()) {
                writes.take().run();
            }
        }
    }

    private void read(Socket from, Socket to, Queue<Task> writes) throws IOException {
        byte[] buffer = new byte[CHUNK_BYTES];
        try {
            InputStream in = from.getInputStream();
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                byte[] chunk = Arrays.copyOf(buffer, count);
                long dueNanos = System.nanoTime() + delayNanos;
                writes.add(() -> write(to, chunk, dueNanos));
            }
        } finally {
            writes.add(to::close);
        }
    }

    private static void write(Socket to, byte[] chunk, long dueNanos) throws IOException {
        while (dueNanos - System.nanoTime() > 0) {
            LockSupport.parkNanos(dueNanos - System.nanoTime());
        }
        to.getOutputStream().write(chunk);
    }

    private static void spawn(Task task) {
        Thread thread = new Thread(() -> runUntilDisconnected(task), "delay-proxy");
        thread.setDaemon(true);
        thread.start();
    }

    private static void runUntilDisconnected(Task task) {
        try {
            task.run();
        } catch (IOException e) {
            // Normal while nodes start and stop. They see the closed connection and retry.
            LOG.debug("A proxied connection ended", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
