package dev.lockstep.raft.benchmarks.coordination;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/** The loopback ports of one server. Not every system uses all three. */
record Ports(int client, int peer, int election) {
    /** Picks free ports for the servers, in the format that {@link #parse} reads. */
    static String allocate(int servers) throws IOException {
        return String.join(",", free(servers * 3));
    }

    static List<Ports> parse(String text) {
        int[] ports = Arrays.stream(text.split(",", -1)).mapToInt(Integer::parseInt).toArray();
        return IntStream.range(0, ports.length / 3)
                .mapToObj(i -> new Ports(ports[3 * i], ports[3 * i + 1], ports[3 * i + 2]))
                .toList();
    }

    String clientAddress() {
        return Adapter.LOOPBACK + ":" + client;
    }

    String peerAddress() {
        return Adapter.LOOPBACK + ":" + peer;
    }

    private static List<String> free(int count) throws IOException {
        if (count == 0) {
            return new ArrayList<>();
        }
        // Held open, so that the ports differ.
        try (ServerSocket held = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            List<String> ports = free(count - 1);
            ports.add(Integer.toString(held.getLocalPort()));
            return ports;
        }
    }
}
