package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.benchmarks.process.ChildJvm;
import dev.lockstep.raft.benchmarks.process.FreePorts;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A child JVM that runs one host, with its errors on this JVM's standard error. */
record HostProcess(String node, ChildJvm jvm) {
    /** Starts a main class that takes a node id, a directory and the addresses of all hosts. */
    static HostProcess start(
            Class<?> main, String node, Path directory, List<String> peers, int heapMib)
            throws IOException {
        List<String> flags = List.of("-Xmx" + heapMib + "m", "-XX:+UseSerialGC");
        String[] arguments =
                Stream.concat(Stream.of(node, directory.resolve(node).toString()), peers.stream())
                        .toArray(String[]::new);
        return new HostProcess(
                node, new ChildJvm(null, flags, ChildJvm.ownClassPath(), main, arguments));
    }

    /** Starts n1, n2 and n3, and waits until they are ready. */
    static List<HostProcess> three(Class<?> main, Path directory) throws IOException {
        List<String> peers = peers(3);
        List<HostProcess> hosts = new ArrayList<>();
        for (int i = 1; i <= peers.size(); i++) {
            hosts.add(start(main, "n" + i, directory, peers, 1024));
        }
        for (HostProcess host : hosts) {
            host.response();
        }
        return hosts;
    }

    /** Picks free ports, because another benchmark may be running. */
    static List<String> peers(int count) throws IOException {
        int first = FreePorts.range(count);
        return IntStream.range(0, count)
                .mapToObj(i -> "n" + (i + 1) + "=127.0.0.1:" + (first + i))
                .toList();
    }

    /** Sends a command to all hosts, then waits for a number from each. */
    static List<Long> askAll(List<HostProcess> hosts, String command) throws IOException {
        for (HostProcess host : hosts) {
            host.jvm.sendLine(command);
        }
        List<Long> responses = new ArrayList<>();
        for (HostProcess host : hosts) {
            responses.add(Long.parseLong(host.response()));
        }
        return responses;
    }

    String ask(String command) throws IOException {
        jvm.sendLine(command);
        return response();
    }

    /** Waits for the next response. The first one says that the host is ready. */
    String response() throws IOException {
        try {
            return jvm.receiveLine();
        } catch (EOFException e) {
            throw new IOException(node + " exited unexpectedly", e);
        }
    }
}
