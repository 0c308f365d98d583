package dev.lockstep.examples.kv.demo;

import dev.lockstep.examples.kv.Server;
import dev.lockstep.examples.kv.store.Reply;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Loads three servers in one JVM, so that its profile covers both a leader and followers. */
final class TrainingRun {
    /** HotSpot optimizes a method fully after 5,000 calls; this leaves time for a busy compiler. */
    private static final int WRITES = 20_000;

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final long PAUSE_MILLIS = 50;

    private TrainingRun() {}

    /** Takes the parent of the servers' data directories. */
    public static void main(String[] args) {
        try {
            load(start(Path.of(args[0])));
        } catch (IOException | InterruptedException | RuntimeException e) {
            System.err.println("FAILED: " + e);
            System.exit(1);
        }
        System.exit(0); // the servers stop in their shutdown hooks
    }

    /** Starts the servers on loopback, and returns their Redis ports. */
    private static List<Integer> start(Path data) throws IOException {
        List<Integer> ports = FreePorts.find(2 * DemoCluster.NODES);
        List<String> peers = new ArrayList<>();
        for (int node = 0; node < DemoCluster.NODES; node++) {
            peers.add(DemoCluster.name(node) + "=127.0.0.1:" + ports.get(DemoCluster.NODES + node));
        }
        for (int node = 0; node < DemoCluster.NODES; node++) {
            String name = DemoCluster.name(node);
            String[] options = {
                "--cluster=training",
                "--node=" + name,
                "--peers=" + String.join(",", peers),
                "--data=" + data.resolve(name),
                "--redis-port=" + ports.get(node),
                "--http-port=0"
            };
            new Thread(() -> Server.main(options), name).start();
        }
        return ports.subList(0, DemoCluster.NODES);
    }

    private static void load(List<Integer> ports) throws IOException, InterruptedException {
        for (int port : ports) {
            awaitWrite(port);
        }
        for (int port : ports) {
            long endNanos = System.nanoTime() + TIMEOUT.toNanos() / ports.size(); // for a slow disk
            try (RespClient client = RespClient.connect(port, TIMEOUT)) {
                for (int i = 0;
                        i < WRITES / ports.size() && System.nanoTime() - endNanos < 0;
                        i++) {
                    client.call("SET", "key" + i, "value");
                    client.call("GET", "key" + i);
                }
            }
        }
    }

    private static void awaitWrite(int port) throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(TIMEOUT);
        while (true) {
            try (RespClient client = RespClient.connect(port, TIMEOUT)) {
                if (client.call("SET", "key", "value") instanceof Reply.Failure failure) {
                    throw new IOException(failure.text());
                }
                return;
            } catch (IOException e) {
                deadline.check("no write succeeded on port " + port, e);
                Thread.sleep(PAUSE_MILLIS);
            }
        }
    }
}
