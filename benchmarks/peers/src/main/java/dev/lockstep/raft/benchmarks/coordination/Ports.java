package dev.lockstep.raft.benchmarks.coordination;

import dev.lockstep.raft.benchmarks.process.FreePorts;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The loopback ports of one server. Not every system uses all three. */
record Ports(int client, int peer, int election) {
    /** Picks free ports for the servers, in the format that {@link #parse} reads. */
    static String allocate(int servers) throws IOException {
        int first = FreePorts.range(servers * 3);
        return IntStream.range(first, first + servers * 3)
                .mapToObj(Integer::toString)
                .collect(Collectors.joining(","));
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
}
