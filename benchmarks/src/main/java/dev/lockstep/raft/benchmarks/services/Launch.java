package dev.lockstep.raft.benchmarks.services;

import java.util.stream.IntStream;

/**
 * The argument of a child process.
 *
 * @param node the host's number from 1, or 0 for the client
 * @param peers the number of hosts whose addresses the process knows
 * @param peakHeapBytes the hosts' peak so far, or 0 if the measurement has not begun
 */
record Launch(
        String service,
        int storeMb,
        int seconds,
        int firstPort,
        int node,
        int peers,
        long peakHeapBytes) {
    static final String CLUSTER = "services";
    static final int INITIAL_HOSTS = 3;
    static final int NEW_HOST = 4;
    static final int PORTS = 2 * NEW_HOST;

    static String name(int node) {
        return node == 0 ? "client" : "n" + node;
    }

    String[] peerAddresses() {
        return IntStream.rangeClosed(1, peers)
                .mapToObj(i -> name(i) + "=127.0.0.1:" + (firstPort + i - 1))
                .toArray(String[]::new);
    }

    String clientAddress(int host) {
        return "127.0.0.1:" + (firstPort + NEW_HOST + host - 1);
    }
}
