package dev.lockstep.raft.harness.rocksdb;

import dev.lockstep.raft.harness.Harness;
import dev.lockstep.raft.harness.cluster.Application;
import dev.lockstep.raft.harness.cluster.NodeConfig;
import dev.lockstep.raft.harness.cluster.Version;
import dev.lockstep.raft.harness.nemesis.Nemeses;
import dev.lockstep.raft.harness.nemesis.Nemesis;
import dev.lockstep.raft.harness.workload.Workloads;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** Runs and inspects {@link RocksServer} as local processes. */
public final class RocksApplication implements Application {
    private final String classPath;
    private final Class<?> server;

    RocksApplication(String classPath, Class<?> server) {
        this.classPath = classPath;
        this.server = server;
    }

    /** Returns a builder for a run. The class path must have the harness and its dependencies. */
    public static Harness.Builder harness(String classPath) {
        return Harness.builder(new RocksApplication(classPath, RocksServer.class), RocksClient::new)
                .workloads(Workloads.all());
    }

    /** Like {@link Nemeses#parse}, with {@code kill-in-transfer}, which {@code all} includes. */
    public static List<Nemesis> nemeses(String selection) {
        Nemesis own = new KillInTransfer();
        List<Nemesis> nemeses = new ArrayList<>();
        for (String item : Stream.of(selection.split(",", -1)).map(String::strip).toList()) {
            nemeses.addAll(item.equals(own.name()) ? List.of(own) : Nemeses.parse(item));
            if (item.equals("all") || item.equals("kill")) {
                nemeses.add(own);
            }
        }
        return List.copyOf(nemeses);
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
                server.getName());
    }

    @Override
    public List<String> arguments(NodeConfig node) {
        return List.of(
                node.name(),
                node.peerList(),
                node.dataDirectory().toString(),
                node.bindHost(),
                Integer.toString(node.clientPort()));
    }

    /** Keeps each killed process from leaving a copy of the native library in {@code /tmp}. */
    @Override
    public Map<String, String> environment(NodeConfig node) {
        return Map.of("ROCKSDB_SHAREDLIB_DIR", node.dataDirectory().toString());
    }

    @Override
    public boolean isReady(InetSocketAddress node) throws IOException {
        RocksClient.control(node, Control.READY);
        return true;
    }

    @Override
    public OptionalLong leaderTerm(InetSocketAddress node) throws IOException {
        long term = RocksClient.control(node, Control.LEADER_TERM);
        return term == 0 ? OptionalLong.empty() : OptionalLong.of(term);
    }

    @Override
    public Optional<String> stateDigest(InetSocketAddress node) throws IOException {
        return Optional.of(Long.toHexString(RocksClient.control(node, Control.DIGEST)));
    }
}
