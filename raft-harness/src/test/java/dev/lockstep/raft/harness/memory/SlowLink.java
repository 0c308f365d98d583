package dev.lockstep.raft.harness.memory;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Relays connections to a loopback port, at about 2 MB/s each while it is slow. */
final class SlowLink implements AutoCloseable {
    private static final long NANOS_PER_BYTE = 500;

    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final int targetPort;
    private final BooleanSupplier slow;

    SlowLink(int targetPort, BooleanSupplier slow) throws IOException {
        this.targetPort = targetPort;
        this.slow = slow;
        inBackground(this::accept);
    }

    int port() {
        return server.getLocalPort();
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                Socket from = server.accept();
                inBackground(() -> relay(from));
            } catch (IOException closed) {
                return;
            }
        }
    }

    private void relay(Socket from) {
        try (from;
                Socket to = new Socket(InetAddress.getLoopbackAddress(), targetPort)) {
            inBackground(() -> copy(to, from));
            copy(from, to);
        } catch (IOException ignored) {
            // The target is down, and the peer connects again.
        }
    }

    private void copy(Socket from, Socket to) {
        byte[] buffer = new byte[16 << 10];
        try (from;
                to) {
            to.setTcpNoDelay(true);
            for (int bytes; (bytes = from.getInputStream().read(buffer)) >= 0; ) {
                to.getOutputStream().write(buffer, 0, bytes);
                if (slow.getAsBoolean()) {
                    LockSupport.parkNanos(bytes * NANOS_PER_BYTE);
                }
            }
        } catch (IOException ignored) {
            // One end was killed, and closing both sockets tells the other.
        }
    }

    private static void inBackground(Runnable task) {
        Thread thread = new Thread(task, "slow-link");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
