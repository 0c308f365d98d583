package dev.lockstep.raft.testkit.cluster;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Reserves loopback ports, so that tests in other JVMs cannot take one while its host is down.
 *
 * <p>Linux lets several sockets bind one port if all set {@code SO_REUSEADDR} and none is
 * listening, so a host can listen on a reserved port. On other systems {@link #letHostsListen}
 * releases the reservations.
 *
 * <p>This class is not thread-safe.
 */
public final class HeldPorts implements AutoCloseable {
    private static final boolean CAN_HOLD =
            System.getProperty("os.name", "").toLowerCase(Locale.ROOT).contains("linux");

    private final List<Socket> holders = new ArrayList<>();

    /** Creates an instance with no reserved ports. */
    public HeldPorts() {}

    /**
     * Reserves a port.
     *
     * @return a peer address of the form {@code node=127.0.0.1:port}
     * @throws IOException if no port can be bound
     */
    public String next(String node) throws IOException {
        Socket holder = new Socket();
        holders.add(holder);
        holder.setReuseAddress(true);
        holder.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        return node + "=127.0.0.1:" + holder.getLocalPort();
    }

    /**
     * Makes the ports available to hosts. Call it after reserving all ports, so that they are
     * distinct.
     */
    public void letHostsListen() throws IOException {
        if (!CAN_HOLD) {
            close();
        }
    }

    @Override
    public void close() throws IOException {
        for (Socket holder : holders) {
            holder.close();
        }
    }
}
