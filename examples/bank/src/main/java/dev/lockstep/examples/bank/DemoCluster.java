package dev.lockstep.examples.bank;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.lockstep.raft.client.RaftClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Runs each host in a process of its own, on free loopback ports. */
final class DemoCluster implements AutoCloseable {
    private final List<String> peers = new ArrayList<>();
    private final List<String> seeds = new ArrayList<>();
    private final Map<String, Process> processes = new HashMap<>();
    private final Map<String, String> leaders = new ConcurrentHashMap<>();
    private final Path directory;
    private final String payoutUrl;

    DemoCluster(Path directory, String payoutUrl) throws IOException {
        this.directory = directory;
        this.payoutUrl = payoutUrl;
        List<ServerSocket> reserved = new ArrayList<>();
        for (String node : Placement.HOSTS) {
            peers.add(node + "=" + reserve(reserved));
            seeds.add(reserve(reserved));
        }
        for (ServerSocket socket : reserved) {
            socket.close();
        }
    }

    private static String reserve(List<ServerSocket> reserved) throws IOException {
        ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        reserved.add(socket);
        return "127.0.0.1:" + socket.getLocalPort();
    }

    RaftClient connect() {
        return RaftClient.builder()
                .cluster(Placement.CLUSTER)
                .seeds(seeds.toArray(String[]::new))
                .build();
    }

    void start(String node) throws IOException {
        Process process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx128m",
                                "-XX:TieredStopAtLevel=1",
                                "--enable-native-access=ALL-UNNAMED",
                                "-Djava.io.tmpdir="
                                        + directory, // RocksDB unpacks its library there
                                "-Dlogback.configurationFile=bank-logback.xml",
                                "-cp",
                                System.getProperty("java.class.path"),
                                BankServer.class.getName(),
                                node,
                                directory.resolve(node).toString(),
                                String.join(",", peers),
                                String.join(",", seeds),
                                payoutUrl)
                        .redirectError(Redirect.appendTo(directory.resolve(node + ".log").toFile()))
                        .start();
        processes.put(node, process);
        BufferedReader output = process.inputReader(UTF_8);
        new Thread(() -> output.lines().forEach(shard -> leaders.put(shard, node))).start();
    }

    boolean hasLeaders() {
        return leaders.keySet().containsAll(Placement.SHARDS);
    }

    String killLeader(String shard) {
        String node = requireNonNull(leaders.get(shard));
        kill(requireNonNull(processes.remove(node)));
        return node;
    }

    private static void kill(Process process) {
        process.toHandle().destroyForcibly();
        process.onExit().join();
    }

    @Override
    public void close() {
        processes.values().forEach(DemoCluster::kill);
    }
}
