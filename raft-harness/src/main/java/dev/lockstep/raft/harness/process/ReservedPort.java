package dev.lockstep.raft.harness.process;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Locale;

/**
 * A loopback port that stays reserved while its server is down.
 *
 * <p>Linux lets several sockets bind a port if all set SO_REUSEADDR and none is listening yet. An
 * idle bound socket thus keeps the port from being assigned as an ephemeral port, while the server
 * can still listen on it. Other systems do not allow this, so there the port is released
 * immediately.
 */
@SuppressWarnings("AddressSelection") // a literal has one address
public final class ReservedPort implements AutoCloseable {
    private static final boolean CAN_HOLD =
            System.getProperty("os.name", "").toLowerCase(Locale.ROOT).contains("linux");

    private static final String HOST = "127.0.0.1";

    private final Socket holder;
    private final int number;

    /** Reserves a free port. */
    public ReservedPort() throws IOException {
        holder = new Socket();
        holder.setReuseAddress(true);
        holder.bind(new InetSocketAddress(HOST, 0));
        number = holder.getLocalPort();
        if (!CAN_HOLD) {
            holder.close();
        }
    }

    /** Returns the address for the server to listen on. */
    public InetSocketAddress address() {
        return new InetSocketAddress(HOST, number);
    }

    @Override
    public void close() throws IOException {
        holder.close();
    }
}
