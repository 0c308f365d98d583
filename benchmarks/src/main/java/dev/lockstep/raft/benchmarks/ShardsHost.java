package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.benchmarks.process.RequestLoop;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.HostHealth;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.shards.Shards;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A host process of {@link ShardsBenchmark}. */
public final class ShardsHost {
    static final String NAME = "counters";
    static final int SHARDS = 24;
    static final int POLL_MILLIS = 50;

    private static final int TIMEOUT_SECONDS = 120;

    private final AtomicLong unreadyPolls = new AtomicLong();
    private final RaftHost host;
    private final ClientServer server;
    private final Shards shards;

    private ShardsHost(String node, Path directory, String[] peers) throws IOException {
        host =
                RaftHost.builder()
                        .cluster(NAME)
                        .node(node)
                        .peers(peers)
                        .storage(FileStorage.in(directory))
                        .transport(NettyTransport.plaintext())
                        .start();
        server = ClientServer.builder().listen("127.0.0.1:0").start(host);
        shards = Shards.builder(NAME, SHARDS).machine(group -> new Counter()).start(host);
    }

    /**
     * Runs a host. The arguments are its node ID, its directory, and the addresses of all hosts.
     */
    public static void main(String[] arguments) throws Exception {
        String[] peers = List.of(arguments).subList(2, arguments.length).toArray(String[]::new);
        RequestLoop.serveLines(
                () -> {
                    ShardsHost host = new ShardsHost(arguments[0], Path.of(arguments[1]), peers);
                    host.shards.awaitReady().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
                    return line -> host.run(line.split(" ", -1));
                });
    }

    private Object run(String[] command) throws Exception {
        return switch (command[0]) {
            case "address" -> server.address();
            case "watch" -> watchReadiness();
            case "unready" -> unreadyPolls.get();
            case "hosts" -> {
                int copies = shards.setHosts(List.of(command[1].split(","))).get().copies();
                shards.awaitSettled().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
                yield copies;
            }
            default -> throw new IllegalArgumentException(command[0]);
        };
    }

    private long watchReadiness() {
        var unused =
                Executors.newSingleThreadScheduledExecutor()
                        .scheduleWithFixedDelay(this::poll, 0, POLL_MILLIS, TimeUnit.MILLISECONDS);
        return 0;
    }

    private void poll() {
        HostHealth health = host.health();
        if (!health.isReady() && unreadyPolls.getAndIncrement() == 0) {
            System.err.println(host.identity().node() + " is not ready: " + health);
        }
    }

    /** Counts its commands, so that a lost or repeated one shows. */
    private static final class Counter implements StateMachine {
        private long count;

        @Override
        public Payload apply(Command command) {
            return Payload.of(++count);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            long captured = count;
            return out -> out.writeLong(captured);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }
}
