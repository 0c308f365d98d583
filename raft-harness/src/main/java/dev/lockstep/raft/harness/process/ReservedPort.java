package dev.lockstep.raft.harness.process;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Locale;

/**
 * A loopback port that stays reserved while its server is down.
 *
 * <p>Linux lets several sockets bind a port if all set SO_REUSEADDR and none is listening yet. An
 * idle bound socket thus keeps the port from being assigned as an ephemeral port, while the server
 * can still listen on it. Other systems do not allow this, so there the port is released
 * immediately and the caller must be prepared to retry with another one.
 */
final class ReservedPort implements AutoCloseable {
    private static final boolean CAN_HOLD =
            System.getProperty("os.name", "").toLowerCase(Locale.ROOT).contains("linux");

    private final Socket holder;
    private final int number;

    ReservedPort() throws IOException {
        holder = new Socket();
        holder.setReuseAddress(true);
        holder.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        number = holder.getLocalPort();
        if (!CAN_HOLD) {
            holder.close();
        }
    }

    int number() {
        return number;
    }

    @Override
    public void close() throws IOException {
        holder.close();
    }
}
