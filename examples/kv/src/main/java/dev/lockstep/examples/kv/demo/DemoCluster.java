package dev.lockstep.examples.kv.demo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Three server processes on free loopback ports. */
final class DemoCluster implements AutoCloseable {
    static final int NODES = 3;
    private static final Duration TIMEOUT = Duration.ofSeconds(15);
    private static final long PAUSE_MILLIS = 50;

    private final Path data;
    private final Consumer<String> log;
    private final List<Integer> redisPorts;
    private final List<Integer> httpPorts;
    private final Path tokenFile;
    private final String peers;
    private final List<@Nullable ServerProcess> processes = new ArrayList<>();
    private boolean closed;

    /**
     * @param data the parent of the nodes' data directories
     * @param log receives each log line, prefixed with the node's name
     */
    DemoCluster(Path data, Consumer<String> log) throws IOException {
        this.data = data;
        this.log = log;
        List<Integer> ports = FreePorts.find(3 * NODES);
        this.redisPorts = ports.subList(0, NODES);
        this.httpPorts = ports.subList(2 * NODES, 3 * NODES);
        this.tokenFile = createToken(data);
        List<String> addresses = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            addresses.add(name(i) + "=127.0.0.1:" + ports.get(NODES + i));
            processes.add(null);
        }
        this.peers = addresses.stream().collect(Collectors.joining(","));
    }

    private static Path createToken(Path data) throws IOException {
        Path file = data.resolve("admin-token");
        if (!Files.exists(file)) {
            // Only its owner can read a temporary file, and a random UUID comes from SecureRandom.
            Path temporary = Files.createTempFile(data, "admin-token", null);
            Files.move(Files.writeString(temporary, UUID.randomUUID().toString()), file);
        }
        return file;
    }

    Path tokenFile() {
        return tokenFile;
    }

    String endpoint(int node) {
        return "http://127.0.0.1:" + httpPorts.get(node);
    }

    static String name(int node) {
        return "n" + (node + 1);
    }

    int redisPort(int node) {
        return redisPorts.get(node);
    }

    /**
     * Starts a node. Fails once {@link #close} has begun, because the process would not be stopped.
     */
    synchronized ServerProcess start(int node) throws IOException {
        if (closed) {
            throw new IOException("the cluster is being stopped");
        }
        String name = name(node);
        ServerProcess started =
                ServerProcess.start(
                        name,
                        peers,
                        data.resolve(name),
                        redisPort(node),
                        httpPorts.get(node),
                        tokenFile,
                        Files.createDirectories(data.resolve("backups")),
                        line -> log.accept(name + " | " + line));
        processes.set(node, started);
        return started;
    }

    synchronized @Nullable ServerProcess process(int node) {
        return processes.get(node);
    }

    RespClient connect(int node) throws IOException {
        return RespClient.connect(redisPort(node), TIMEOUT);
    }

    /** Waits until the node responds to PING. */
    void awaitNode(int node, Deadline deadline) throws IOException, InterruptedException {
        while (true) {
            try (RespClient client = connect(node)) {
                client.call("PING");
                return;
            } catch (IOException e) {
                ServerProcess process = process(node);
                if (process == null || !process.isAlive()) {
                    throw new IOException(name(node) + " has exited; see its log above", e);
                }
                deadline.check(name(node) + " is not responding", e);
                Thread.sleep(PAUSE_MILLIS);
            }
        }
    }

    /** Waits until the given nodes agree on a leader among them, and returns it. */
    int awaitLeader(List<Integer> nodes, Deadline deadline)
            throws IOException, InterruptedException {
        while (true) {
            List<String> named = new ArrayList<>();
            for (int node : nodes) {
                named.add(leaderSeenBy(node));
            }
            for (int node : nodes) {
                if (named.stream().allMatch(name(node)::equals)) {
                    return node;
                }
            }
            deadline.check("no agreed leader; the nodes report " + named, null);
            Thread.sleep(PAUSE_MILLIS);
        }
    }

    private String leaderSeenBy(int node) {
        try (RespClient client = connect(node)) {
            return Replies.field(client.call("RAFT.STATUS"), "leader")
                    .map(Replies::text)
                    .orElse("none");
        } catch (IOException e) {
            return "none";
        }
    }

    /** Stops all servers in parallel. */
    @Override
    public synchronized void close() {
        closed = true;
        List<Thread> stopping = new ArrayList<>();
        for (ServerProcess process : processes) {
            if (process != null) {
                Thread thread = new Thread(() -> stop(process));
                thread.start();
                stopping.add(thread);
            }
        }
        for (Thread thread : stopping) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    private static void stop(ServerProcess process) {
        try {
            process.stop();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
