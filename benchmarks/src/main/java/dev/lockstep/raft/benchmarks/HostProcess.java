package dev.lockstep.raft.benchmarks;

import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A child process that runs one host. It prints a line when it is ready, and then one line for each
 * command on its standard input.
 */
final class HostProcess {
    private final String node;
    private final Process process;
    private final BufferedReader responses;
    private final BufferedWriter commands;

    HostProcess(Class<?> main, String node, Path directory, List<String> peers, int heapMib)
            throws IOException {
        this.node = node;
        List<String> command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx" + heapMib + "m",
                                "-XX:+UseSerialGC",
                                "-cp",
                                System.getProperty("java.class.path"),
                                main.getName(),
                                node,
                                directory.resolve(node).toString()));
        command.addAll(peers);
        process =
                new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        responses = process.inputReader(StandardCharsets.UTF_8);
        commands = process.outputWriter(StandardCharsets.UTF_8);
    }

    /**
     * Starts n1, n2 and n3, and waits until they are ready.
     *
     * @param main a main class that takes a node id, a directory and the addresses of all hosts
     */
    static List<HostProcess> three(Class<?> main, Path directory) throws IOException {
        List<String> peers = peers(3);
        List<HostProcess> hosts = new ArrayList<>();
        for (int i = 1; i <= peers.size(); i++) {
            hosts.add(new HostProcess(main, "n" + i, directory, peers, 1024));
        }
        for (HostProcess host : hosts) {
            host.response();
        }
        return hosts;
    }

    /** Picks free ports, because another benchmark may be running. */
    static List<String> peers(int count) throws IOException {
        if (count == 0) {
            return new ArrayList<>();
        }
        try (ServerSocket held = new ServerSocket(0)) { // held open, so that the ports differ
            List<String> peers = peers(count - 1);
            peers.add("n" + count + "=127.0.0.1:" + held.getLocalPort());
            return peers;
        }
    }

    String node() {
        return node;
    }

    void send(String command) throws IOException {
        commands.write(command + "\n");
        commands.flush();
    }

    String response() throws IOException {
        String line = responses.readLine();
        if (line == null) {
            throw new IOException(node + " exited unexpectedly");
        }
        return line;
    }

    /** Sends SIGKILL and waits for the process to exit. */
    void kill() {
        process.destroyForcibly().onExit().join();
    }

    /** Returns the user and system CPU time of all threads. */
    double cpuSeconds() throws IOException {
        String stat = Files.readString(Path.of("/proc", "" + process.pid(), "stat"));
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) / 100.0;
    }
}
