package dev.lockstep.raft.harness.coordination;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.harness.cluster.Application;
import dev.lockstep.raft.harness.cluster.NodeConfig;
import dev.lockstep.raft.harness.cluster.Version;
import dev.lockstep.raft.harness.process.ReservedPort;
import dev.lockstep.raft.harness.workload.Scenario;
import dev.lockstep.raft.harness.workload.ScenarioClient;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;

/** Runs and inspects {@link CoordinationServer} as local processes. Close it after the run. */
public final class CoordinationApplication implements Application, Closeable {
    private static final int PROBE_TIMEOUT_MILLIS = 1_500;

    private final String classPath;
    private final Map<Integer, ReservedPort> statusPortByClientPort = new ConcurrentHashMap<>();

    /** Creates the application. The class path must have the harness and its dependencies. */
    public CoordinationApplication(String classPath) {
        this.classPath = classPath;
    }

    /** Returns the workloads {@code lock} and {@code watch}. */
    public static List<Scenario> scenarios() {
        return List.of(new LockScenario(), new WatchScenario());
    }

    static RaftClient connect(ScenarioClient client) {
        return clientBuilder(client).build();
    }

    static RaftClient.Builder clientBuilder(ScenarioClient client) {
        return RaftClient.builder()
                .cluster(CoordinationServer.CLUSTER)
                .seeds(
                        client.nodes().stream()
                                .map(node -> node.getHostString() + ":" + node.getPort())
                                .toArray(String[]::new));
    }

    @Override
    public List<String> launcher(Version version) {
        return List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1", // nodes restart often
                "-XX:-UsePerfData",
                "-XX:+ExitOnOutOfMemoryError",
                "--enable-native-access=ALL-UNNAMED",
                "-ea:dev.lockstep...",
                "-Dlogback.configurationFile=dev/lockstep/raft/harness/coordination/logback.xml",
                "-cp",
                classPath,
                CoordinationServer.class.getName());
    }

    @Override
    public List<String> arguments(NodeConfig node) {
        return List.of(
                node.name(),
                node.peerList(),
                node.dataDirectory().toString(),
                node.bindHost(),
                Integer.toString(node.clientPort()),
                Integer.toString(statusPort(node.clientPort())));
    }

    @Override
    public boolean isReady(InetSocketAddress node) throws IOException {
        return Boolean.parseBoolean(get(node, "/ready"));
    }

    @Override
    public OptionalLong leaderTerm(InetSocketAddress node) throws IOException {
        long term = Long.parseLong(get(node, "/leader-term"));
        return term == 0 ? OptionalLong.empty() : OptionalLong.of(term);
    }

    private String get(InetSocketAddress node, String path) throws IOException {
        URI uri =
                URI.create(
                        "http://" + node.getHostString() + ":" + statusPort(node.getPort()) + path);
        URLConnection connection = uri.toURL().openConnection(Proxy.NO_PROXY);
        connection.setConnectTimeout(PROBE_TIMEOUT_MILLIS);
        connection.setReadTimeout(PROBE_TIMEOUT_MILLIS);
        try (InputStream in = connection.getInputStream()) {
            byte[] body = in.readAllBytes();
            if (body.length != connection.getContentLength()) {
                throw new IOException("the response from " + uri + " is incomplete");
            }
            return new String(body, StandardCharsets.UTF_8);
        }
    }

    private int statusPort(int clientPort) {
        return statusPortByClientPort
                .computeIfAbsent(clientPort, port -> reserve())
                .address()
                .getPort();
    }

    private static ReservedPort reserve() {
        try {
            return new ReservedPort();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot reserve a status port", e);
        }
    }

    @Override
    public void close() throws IOException {
        for (ReservedPort port : statusPortByClientPort.values()) {
            port.close();
        }
    }
}
