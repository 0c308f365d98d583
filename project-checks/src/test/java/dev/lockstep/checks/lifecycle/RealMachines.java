package dev.lockstep.checks.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.backup.ScheduledBackups;
import dev.lockstep.raft.cli.Main;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs hosts on directories and loopback sockets, with an admin endpoint and scheduled backups. */
final class RealMachines implements Machines {
    private static final int SEGMENT_BYTES = 1 << 20;
    private static final Duration BACKUP_INTERVAL = Duration.ofSeconds(2);

    /** The name of the cluster, for the hosts that start from now on. */
    String cluster = "first";

    private final Path root;
    private final String token = UUID.randomUUID().toString();
    private final HeldPorts ports = new HeldPorts();
    private final Map<String, String> addresses = new HashMap<>();
    private final Map<String, RaftHost> started = new TreeMap<>();

    /** The result of a {@code lockstep} command, with both of its streams. */
    record Run(int exit, String output) {
        Run exits(int expected, String... parts) {
            assertThat(exit).as(output).isEqualTo(expected);
            Stream.of(parts).forEach(part -> assertThat(output).contains(part));
            return this;
        }
    }

    RealMachines(Path root) throws IOException {
        this.root = root;
        for (String node : NODES) {
            addresses.put(node, ports.next(node));
        }
        ports.letHostsListen();
    }

    /** Returns the node's data directory in the current cluster. */
    Path directory(String node) {
        return root.resolve(cluster + "-" + node);
    }

    @Override
    public RaftHost start(
            String node,
            Collection<String> peers,
            Collection<String> witnesses,
            RaftOptions options)
            throws IOException {
        RaftHost.Builder builder =
                RaftHost.builder()
                        .cluster(cluster)
                        .node(node)
                        .peers(peers.stream().map(addresses::get).toArray(String[]::new))
                        .witnesses(witnesses.toArray(String[]::new))
                        .storage(FileStorage.in(directory(node)).withSegmentBytes(SEGMENT_BYTES))
                        .transport(NettyTransport.plaintext())
                        .options(options)
                        .extension(AdminServer.builder().token(token).build());
        if (!witnesses.contains(node)) {
            Path volume = Files.createDirectories(root.resolve("backups"));
            builder.extension(ScheduledBackups.to(volume).interval(BACKUP_INTERVAL).build());
        }
        RaftHost host = builder.start();
        started.put(node, host);
        return host;
    }

    /** Runs the command line against the running hosts. The words are separated by spaces. */
    Run lockstep(String words, Object... more) {
        String endpoints =
                started.values().stream()
                        .filter(host -> host.health().isLive())
                        .map(host -> host.extension(AdminServer.class).url().toString())
                        .collect(Collectors.joining(","));
        String[] arguments =
                Stream.concat(
                                Stream.of(words.replaceFirst(" |$", " --timeout 60s$0").split(" ")),
                                Stream.of(more).map(Object::toString))
                        .toArray(String[]::new);
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        Map<String, String> environment =
                Map.of("LOCKSTEPCTL_ENDPOINTS", endpoints, "LOCKSTEPCTL_TOKEN", token);
        int exit = Main.run(environment, out, out, arguments);
        return new Run(exit, text.toString());
    }

    @Override
    public RaftGroup open(
            RaftHost host,
            String group,
            StateMachine machine,
            Function<StateMachine, RaftGroup> opener) {
        return opener.apply(machine);
    }

    /** Closes the host, because a process cannot kill a part of itself. */
    @Override
    public void kill(RaftHost host) throws IOException {
        host.close();
    }

    @Override
    public void wipe(String node) throws IOException {
        Node.delete(directory(node));
    }

    @Override
    public boolean waitUntil(BooleanSupplier done, Duration timeout) {
        if (!done.getAsBoolean()) {
            LockSupport.parkNanos(timeout.toNanos());
        }
        return done.getAsBoolean();
    }

    @Override
    public boolean isSimulated() {
        return false;
    }

    @Override
    public void close() throws IOException {
        ports.close();
    }
}
