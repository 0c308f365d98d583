package dev.lockstep.raft.transport.netty;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;

/**
 * Carries connections to a host, until they are to be half-open: then both ends can go on writing,
 * nothing arrives, and neither is told.
 */
final class HalfOpenLink implements AutoCloseable {
    private final ServerSocket server = RawPeer.listen();
    private final InetSocketAddress target;
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();

    /** Connections that were made before this one lose their bytes. */
    private volatile int firstAlive;

    /** After each 8 KiB; 0 for a fast link. */
    volatile long pauseNanos;

    /** A connection is closed once it has carried this many bytes in one direction. */
    volatile long maxConnectionBytes = Long.MAX_VALUE;

    /** The offset in each connection of a byte to change; -1 for none. */
    volatile long changedOffset = -1;

    HalfOpenLink(InetSocketAddress target) throws IOException {
        this.target = target;
        server.setReceiveBufferSize(64 * 1024); // what is on its way is to be little
        run(this::acceptAll);
    }

    InetSocketAddress address() {
        return (InetSocketAddress) server.getLocalSocketAddress();
    }

    /** From now on nothing arrives on the connections that are there; new ones work. */
    void swallow() {
        firstAlive = sockets.size();
    }

    private void acceptAll() throws IOException {
        while (true) {
            Socket near = server.accept();
            Socket far = new Socket(target.getAddress(), target.getPort());
            int number = sockets.size();
            sockets.add(near);
            sockets.add(far);
            run(() -> carry(near, far, number));
            run(() -> carry(far, near, number));
        }
    }

    private void carry(Socket from, Socket to, int number) throws IOException {
        try {
            copy(from, to, number);
        } finally {
            if (number >= firstAlive) {
                to.close();
            }
        }
    }

    private void copy(Socket from, Socket to, int number) throws IOException {
        InputStream in = from.getInputStream();
        OutputStream out = to.getOutputStream();
        byte[] bytes = new byte[8192];
        long carried = 0;
        int count = in.read(bytes);
        while (count >= 0) {
            long changed = changedOffset - carried;
            if (changed >= 0 && changed < count) {
                bytes[(int) changed]++;
            }
            carried += count;
            if (carried > maxConnectionBytes) {
                from.close();
                break;
            }
            if (number >= firstAlive) {
                out.write(bytes, 0, count);
            }
            LockSupport.parkNanos(pauseNanos);
            count = in.read(bytes);
        }
    }

    interface Work {
        void run() throws IOException;
    }

    /** On a thread of its own, until its sockets are closed. */
    static void run(Work work) {
        Thread thread =
                new Thread(
                        () -> {
                            try {
                                work.run();
                            } catch (IOException closed) {
                                return; // which is how the work ends
                            }
                        });
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
