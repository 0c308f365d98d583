package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** Runs hosts in this process on real threads and sockets, in a temporary directory. */
final class RealEnvironment implements Environment {
    private static final int SEGMENT_BYTES = 4 << 20;
    private static final long POLL_MILLIS = 5;

    /** A killed host reaches no peer, so its outstanding requests end quickly. */
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(6);

    private final Path directory;
    private final HeldPorts ports = new HeldPorts();
    private final Map<NodeId, String> peers = new HashMap<>();
    private final Partitions cuts = new Partitions();
    private final Map<NodeId, SeverableTransport> transports = new ConcurrentHashMap<>();
    private volatile BiConsumer<NodeId, RaftHost.Builder> settings = (node, builder) -> {};

    RealEnvironment(List<NodeId> nodes) throws IOException {
        directory = Files.createTempDirectory("lockstep-");
        for (NodeId node : nodes) {
            peers.put(node, ports.next(node.value()));
        }
        ports.letHostsListen();
    }

    /** Adds settings to the hosts that start later. */
    void configureHosts(BiConsumer<NodeId, RaftHost.Builder> settings) {
        this.settings = settings;
    }

    @Override
    public RaftHost start(
            NodeId node, List<NodeId> listed, RaftOptions options, RaftListener listener)
            throws IOException {
        SeverableTransport transport =
                new SeverableTransport(node, NettyTransport.plaintext(), cuts);
        transports.put(node, transport);
        RaftHost.Builder builder =
                RaftHost.builder()
                        .cluster("test")
                        .node(node.value())
                        .peers(listed.stream().map(peers::get).toArray(String[]::new))
                        .storage(
                                FileStorage.in(directory.resolve(node.value()))
                                        .withSegmentBytes(SEGMENT_BYTES))
                        .transport(transport)
                        .options(options)
                        .listener(listener);
        settings.accept(node, builder);
        return builder.start();
    }

    @Override
    public void stop(NodeId node, RaftHost host) throws IOException {
        host.close();
    }

    @Override
    public void kill(NodeId node, RaftHost host) throws IOException {
        SeverableTransport transport = transports.remove(node);
        if (transport != null) {
            transport.sever();
        }
        host.close(KILL_TIMEOUT);
    }

    @Override
    public void cut(NodeId one, NodeId other) {
        cuts.add(one, other);
    }

    @Override
    public void heal(NodeId one, NodeId other) {
        cuts.remove(one, other);
    }

    @Override
    public void later(Duration delay, Runnable action) {
        DelayedThread.start("testkit-later", delay.toMillis(), action);
    }

    @Override
    public RandomGenerator random() {
        return new Random();
    }

    @Override
    public boolean waitUntil(BooleanSupplier done, Duration timeout) {
        long end = System.nanoTime() + timeout.toNanos();
        while (!done.getAsBoolean()) {
            if (System.nanoTime() - end > 0) {
                return false;
            }
            pass(Duration.ofMillis(POLL_MILLIS));
        }
        return true;
    }

    @Override
    public void pass(Duration time) {
        try {
            Thread.sleep(time.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for the cluster", e);
        }
    }

    @Override
    public <T> T join(CompletableFuture<T> future) {
        return future.join();
    }

    @Override
    public RaftGroup open(
            RaftHost host, String group, List<NodeId> initialVoters, StateMachine machine) {
        return host.open(group, initialVoters, machine);
    }

    @Override
    public String diagnostics() {
        return "the nodes' files are kept in "
                + directory
                + "; examine them with 'lockstep storage inspect DIRECTORY'";
    }

    @Override
    public void close(boolean keep) throws IOException {
        ports.close();
        if (!keep) {
            delete(directory);
        }
    }

    static void delete(Path tree) throws IOException {
        try (Stream<Path> all = Files.walk(tree)) {
            for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }
}
