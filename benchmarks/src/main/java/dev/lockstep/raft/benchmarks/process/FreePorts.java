package dev.lockstep.raft.benchmarks.process;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/** Finds loopback ports below the ephemeral range, where no outgoing connection can take them. */
public final class FreePorts {
    private static final int ATTEMPTS = 100;

    private FreePorts() {}

    /** Returns the addresses of hosts named n1, n2 and so on, in the form {@code n1=HOST:PORT}. */
    public static List<String> peers(int count) throws IOException {
        int first = range(count);
        return IntStream.range(0, count)
                .mapToObj(i -> "n" + (i + 1) + "=127.0.0.1:" + (first + i))
                .toList();
    }

    /** Returns the first of {@code count} consecutive ports that are free for TCP and UDP. */
    public static int range(int count) throws IOException {
        for (int attempt = 1; ; attempt++) {
            int first = ThreadLocalRandom.current().nextInt(20_000, 32_000);
            try {
                for (int port = first; port < first + count; port++) {
                    new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
                    new DatagramSocket(port, InetAddress.getLoopbackAddress()).close();
                }
                return first;
            } catch (BindException e) {
                if (attempt == ATTEMPTS) {
                    throw new IOException("found no " + count + " consecutive free ports", e);
                }
            }
        }
    }
}
