package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.benchmarks.process.ChildJvm;
import dev.lockstep.raft.model.PeerAddress;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** The processes, links and files of {@link StoreBenchmark}. Only the sender votes. */
final class StoreCluster implements Closeable {
    static final String SENDER = "n1";
    static final String REPLACING = "n2";
    static final String RESUMING = "n3";

    /** The only receiver without a proxy, which would slow it down. */
    static final String TIMED = "n4";

    private static final int HEAP_MIB = 256;

    /** Makes even a small transfer last long enough to be interrupted at a precise point. */
    private static final int MIN_PROXIED_SECONDS = 3;

    private final Map<String, HostProcess> hosts = new ConcurrentHashMap<>();
    private final Map<String, ThrottledProxy> links = new HashMap<>();
    private final Map<String, Integer> listenPorts = new HashMap<>();
    private final List<String> peers = new ArrayList<>();
    private final Path directory;
    private final int stateMib;
    private long peakResidentBytes;

    StoreCluster(Path parent, int stateMib) throws IOException {
        this.stateMib = stateMib;
        directory = Files.createTempDirectory(parent, "store");
        for (String peer : HostProcess.peers(4)) {
            String node = peer.substring(0, peer.indexOf('='));
            int port = PeerAddress.parse(peer).port();
            listenPorts.put(node, port);
            if (node.equals(REPLACING) || node.equals(RESUMING)) {
                var link = new ThrottledProxy(port, ((long) stateMib << 20) / MIN_PROXIED_SECONDS);
                links.put(node, link);
                port = link.port();
            }
            peers.add(node + "=127.0.0.1:" + port);
        }
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    }

    int stateMib() {
        return stateMib;
    }

    Path home(String node) {
        return directory.resolve(node);
    }

    Path store(String node) {
        return home(node).resolve(StoreHost.STORE);
    }

    /** Returns all traffic so far on the sender's connections to a node. */
    long linkBytes(String node) {
        return Objects.requireNonNull(links.get(node)).forwardedBytes();
    }

    /** Returns the largest resident set of the processes that have been killed. */
    long peakResidentBytes() {
        return peakResidentBytes;
    }

    /** Bootstraps the group without peers, which would all have to be running. */
    void bootstrap() throws IOException, InterruptedException {
        start(SENDER, peers.subList(0, 1));
        ask(SENDER, "fill 0");
        kill(SENDER);
    }

    void start(String node) throws IOException, InterruptedException {
        start(node, peers);
    }

    private void start(String node, List<String> addresses)
            throws IOException, InterruptedException {
        List<String> arguments =
                List.of(String.join(",", addresses), String.valueOf(listenPorts.get(node)));
        var host = HostProcess.start(StoreHost.class, node, directory, arguments, HEAP_MIB);
        hosts.put(node, host);
        host.jvm().awaitReady();
    }

    /** Returns the limit for one step: a minute, and the state at 10 MiB/s. */
    Duration timeout() {
        return Duration.ofSeconds(60L + stateMib / 10);
    }

    long ask(String node, String command) throws IOException, InterruptedException {
        ChildJvm jvm = Objects.requireNonNull(hosts.get(node)).jvm();
        jvm.sendLine(command);
        return jvm.receiveWithin(Long.class, timeout());
    }

    void kill(String node) throws IOException, InterruptedException {
        peakResidentBytes = Math.max(peakResidentBytes, ask(node, "peak-resident"));
        Objects.requireNonNull(hosts.remove(node)).jvm().kill();
    }

    @Override
    public synchronized void close() {
        hosts.values().forEach(host -> host.jvm().kill());
        try {
            for (ThrottledProxy link : links.values()) {
                link.close();
            }
            if (Files.exists(directory)) {
                DiskUsage.delete(directory);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
