package dev.lockstep.raft.benchmarks;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** A TCP proxy on loopback that limits the rate of each connection in each direction. */
final class ThrottledProxy implements Closeable {
    /** The idle time that may be made up for, so that oversleeping does not lower the rate. */
    private static final long BURST_NANOS = 2_000_000;

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final AtomicLong forwardedBytes = new AtomicLong();
    private final int targetPort;
    private final long bytesPerSecond;

    ThrottledProxy(int targetPort, long bytesPerSecond) throws IOException {
        this.targetPort = targetPort;
        this.bytesPerSecond = bytesPerSecond;
        start(this::acceptAll);
    }

    int port() {
        return listener.getLocalPort();
    }

    long forwardedBytes() {
        return forwardedBytes.get();
    }

    private void acceptAll() {
        while (!listener.isClosed()) {
            try {
                connect(listener.accept());
            } catch (IOException e) {
                // The proxy has closed, or the target is down and the host dials again.
            }
        }
    }

    private void connect(Socket dialer) throws IOException {
        try {
            Socket target = new Socket(listener.getInetAddress(), targetPort);
            start(() -> forward(dialer, target));
            start(() -> forward(target, dialer));
        } catch (IOException e) {
            dialer.close();
            throw e;
        }
    }

    private void forward(Socket from, Socket to) {
        byte[] buffer = new byte[16 << 10];
        try (from;
                to) {
            to.setTcpNoDelay(true);
            long dueNanos = System.nanoTime();
            for (int size; (size = from.getInputStream().read(buffer)) > 0; ) {
                dueNanos =
                        Math.max(dueNanos, System.nanoTime() - BURST_NANOS)
                                + size * 1_000_000_000L / bytesPerSecond;
                LockSupport.parkNanos(dueNanos - System.nanoTime());
                to.getOutputStream().write(buffer, 0, size);
                forwardedBytes.addAndGet(size);
            }
        } catch (IOException e) {
            // One side has closed, which ends both directions.
        }
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "proxy");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
