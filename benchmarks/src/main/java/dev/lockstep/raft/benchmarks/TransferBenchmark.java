package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Measures the time from a new member's {@code join} until it has restored the leader's snapshot,
 * plain and compressed, over a throttled link. Both hosts run in this process.
 *
 * <p>Arguments: a directory, the state in MiB (default 32), and the link in Mbit/s (default 100).
 */
public final class TransferBenchmark {
    private static final double MIB = 1 << 20;

    private final Path parent;
    private final long bytesPerSecond;

    private record Result(double seconds, long linkBytes) {}

    private TransferBenchmark(Path parent, long bytesPerSecond) {
        this.parent = parent;
        this.bytesPerSecond = bytesPerSecond;
    }

    /** Runs the benchmark. */
    public static void main(String[] arguments) throws IOException {
        int stateMib = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 32;
        int megabits = arguments.length > 2 ? Integer.parseInt(arguments[2]) : 100;
        if (stateMib < 1 || stateMib > 512 || megabits < 1) {
            throw new IllegalArgumentException(
                    "the state must be 1 to 512 MiB, and the link at least 1 Mbit/s");
        }
        TransferBenchmark benchmark =
                new TransferBenchmark(
                        Files.createDirectories(Path.of(arguments[0])), megabits * 125_000L);
        Result unusedWarmUp = benchmark.run(orders(4 << 20), true);
        byte[] state = orders(stateMib << 20);
        benchmark.compare("JSON records", state);
        new Random(1).nextBytes(state);
        benchmark.compare("random bytes", state);
    }

    private void compare(String name, byte[] state) throws IOException {
        Result plain = run(state, false);
        Result compressed = run(state, true);
        System.out.printf(
                Locale.ROOT,
                "%s: plain %.2f s (%.1f MiB sent), compressed %.2f s (%.1f MiB sent), speedup %.2f%n",
                name,
                plain.seconds(),
                plain.linkBytes() / MIB,
                compressed.seconds(),
                compressed.linkBytes() / MIB,
                plain.seconds() / compressed.seconds());
    }

    private Result run(byte[] state, boolean compress) throws IOException {
        Path directory = Files.createTempDirectory(parent, "transfer");
        List<String> peers = HostProcess.peers(2);
        RaftOptions options =
                RaftOptions.defaults().with().keptLogBytes(0).snapshotCompression(compress).build();
        try (ThrottledProxy link =
                        new ThrottledProxy(PeerAddress.parse(peers.get(1)).port(), bytesPerSecond);
                RaftHost joiner = start("n2", directory, peers, options);
                RaftHost leader =
                        start(
                                "n1",
                                directory,
                                List.of(peers.get(0), "n2=127.0.0.1:" + link.port()),
                                options)) {
            RaftGroup group = leader.open("state", List.of(NodeId.of("n1")), new FixedState(state));
            group.propose(Payload.EMPTY).join();
            group.snapshot().join();
            FixedState copy = new FixedState(state);
            long beginNanos = System.nanoTime();
            joiner.join("state", copy);
            long endNanos =
                    copy.restoredNanos
                            .orTimeout(60 + 2L * state.length / bytesPerSecond, TimeUnit.SECONDS)
                            .join();
            return new Result((endNanos - beginNanos) / 1e9, link.forwardedBytes());
        } finally {
            DiskUsage.delete(directory);
        }
    }

    private static RaftHost start(
            String node, Path directory, List<String> peers, RaftOptions options)
            throws IOException {
        return RaftHost.builder()
                .cluster("transfer")
                .node(node)
                .peers(peers.toArray(String[]::new))
                .storage(FileStorage.in(directory.resolve(node)))
                .transport(NettyTransport.plaintext())
                .options(options)
                .start();
    }

    /** Generates JSON records, each with a random UUID and random numbers. */
    private static byte[] orders(int size) {
        Random random = new Random(1);
        List<String> states = List.of("created", "paid", "shipped", "delivered", "returned");
        ByteBuffer out = ByteBuffer.allocate(size);
        while (out.hasRemaining()) {
            String order =
                    "{\"id\":\""
                            + new UUID(random.nextLong(), random.nextLong())
                            + "\",\"customer\":\"user"
                            + random.nextInt(1_000_000)
                            + "@example.org\",\"status\":\""
                            + states.get(random.nextInt(states.size()))
                            + "\",\"createdMillis\":"
                            + (1_700_000_000_000L + random.nextInt(1_000_000_000))
                            + ",\"items\":[{\"sku\":\"SKU-"
                            + random.nextInt(50_000)
                            + "\",\"quantity\":"
                            + (1 + random.nextInt(5))
                            + ",\"priceCents\":"
                            + random.nextInt(20_000)
                            + "}]}\n";
            byte[] bytes = order.getBytes(StandardCharsets.UTF_8);
            out.put(bytes, 0, Math.min(bytes.length, out.remaining()));
        }
        return out.array();
    }

    /** A constant state, which a restore compares with the snapshot. */
    private static final class FixedState implements StateMachine {
        final CompletableFuture<Long> restoredNanos = new CompletableFuture<>();
        private final byte[] state;

        FixedState(byte[] state) {
            this.state = state;
        }

        @Override
        public Payload apply(Command command) {
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> out.write(state);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            byte[] block = new byte[64 << 10];
            for (int at = 0; at < state.length; at += block.length) {
                in.readFully(block);
                if (!Arrays.equals(block, 0, block.length, state, at, at + block.length)) {
                    throw new IOException("the snapshot differs from the state after offset " + at);
                }
            }
            restoredNanos.complete(System.nanoTime());
        }
    }
}
