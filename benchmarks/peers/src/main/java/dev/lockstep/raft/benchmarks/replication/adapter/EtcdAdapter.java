package dev.lockstep.raft.benchmarks.replication.adapter;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.maintenance.StatusResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** An etcd process, which syncs its log by default, and a jetcd client that is connected to it. */
final class EtcdAdapter implements Adapter {
    private static final ByteSequence WRITTEN = ByteSequence.from("w", StandardCharsets.UTF_8);

    /** Reads use another key, so that their cost does not depend on earlier writes. */
    private static final ByteSequence ABSENT = ByteSequence.from("r", StandardCharsets.UTF_8);

    private final String endpoint;
    private final Client client;
    private final KV store;

    EtcdAdapter(NodeConfig config) throws Exception {
        endpoint = "http://" + NodeConfig.LOOPBACK + ":" + (config.listenPort() + 1);
        var builder = new ProcessBuilder(command(config, endpoint));
        // These variables could add listeners or turn fsync off.
        builder.environment().keySet().removeIf(name -> name.startsWith("ETCD_"));
        Process etcd = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
        Runtime.getRuntime()
                .addShutdownHook(new Thread(() -> etcd.destroyForcibly().onExit().join()));
        client = Client.builder().endpoints(endpoint).waitForReady(true).build();
        store = client.getKVClient();
        CompletableFuture.anyOf(store.get(ABSENT), etcd.onExit()).get(1, TimeUnit.MINUTES);
        if (!etcd.isAlive()) {
            throw new IOException("etcd exited with status " + etcd.exitValue());
        }
    }

    private static List<String> command(NodeConfig config, String endpoint) throws IOException {
        boolean tls = config.keyStore() != null;
        String scheme = tls ? "https://" : "http://";
        List<String> peers =
                config.mapNodes(i -> NodeConfig.name(i) + "=" + scheme + config.address(i));
        return List.of(
                "etcd",
                "--name=" + NodeConfig.name(config.index()),
                "--data-dir=" + config.directory("etcd").resolve("node"),
                "--listen-client-urls=" + endpoint,
                "--advertise-client-urls=" + endpoint,
                "--listen-peer-urls=" + scheme + NodeConfig.LOOPBACK + ":" + config.listenPort(),
                "--initial-advertise-peer-urls=" + scheme + config.address(config.index()),
                "--initial-cluster=" + String.join(",", peers),
                "--peer-auto-tls=" + tls,
                "--election-timeout=" + NodeConfig.ELECTION_TIMEOUT_MILLIS,
                "--quota-backend-bytes=" + (8L << 30),
                "--logger=zap",
                "--log-level=error");
    }

    @Override
    public boolean isLeader() throws Exception {
        StatusResponse status = status();
        return status.getLeader() == status.getHeader().getMemberId();
    }

    @Override
    public CompletableFuture<?> write(byte[] command) {
        return store.put(WRITTEN, ByteSequence.from(command));
    }

    @Override
    public CompletableFuture<?> read() {
        return store.get(ABSENT);
    }

    @Override
    public String digest() throws Exception {
        return "revision " + status().getHeader().getRevision();
    }

    private StatusResponse status() throws Exception {
        return client.getMaintenanceClient().statusMember(endpoint).get(30, TimeUnit.SECONDS);
    }
}
