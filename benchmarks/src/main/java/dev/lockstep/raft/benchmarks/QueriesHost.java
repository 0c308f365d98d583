package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.benchmarks.process.RequestLoop;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * A host process of {@link QueriesBenchmark}. The command {@code leader} returns the leader's id.
 * {@code measure} runs the modes in interleaved rounds, and returns their table rows, separated by
 * tabs. Writes arrive at a fixed rate, and their latency counts from the time that they were due.
 */
public final class QueriesHost {
    private static final Payload COMMAND = Payload.wrap(new byte[256]);
    private static final long QUERY_NANOS = 100_000_000;
    private static final long WRITE_INTERVAL_NANOS = 2_000_000;
    private static final long WARM_UP_NANOS = 14_000_000_000L;
    private static final long ROUND_NANOS = 1_500_000_000L;
    private static final int ROUNDS = 3;

    private enum Mode {
        NONE("None"),
        SERIAL("On the apply thread, computing"),
        CONCURRENT("Concurrent, computing"),
        CONCURRENT_BLOCKED("Concurrent, blocked");

        private final String label;

        Mode(String label) {
            this.label = label;
        }
    }

    private QueriesHost() {}

    /** Arguments: node id, directory, and the addresses of all hosts. */
    public static void main(String[] arguments) throws Exception {
        RequestLoop.serveLines(() -> start(arguments));
    }

    private static RequestLoop.Handler<String> start(String[] arguments) throws IOException {
        String[] peers = List.of(arguments).subList(2, arguments.length).toArray(String[]::new);
        RaftHost host =
                RaftHost.builder()
                        .cluster("queries")
                        .node(arguments[0])
                        .peers(peers)
                        .storage(FileStorage.in(Path.of(arguments[1])))
                        .transport(NettyTransport.plaintext())
                        .start();
        RaftGroup group = host.open("queries", new SlowQueries());
        return line -> line.equals("leader") ? group.awaitLeader().join().value() : measure(group);
    }

    private static String measure(RaftGroup group) {
        for (long start = System.nanoTime(); System.nanoTime() - start < WARM_UP_NANOS; ) {
            group.propose(COMMAND).join();
            group.read(Payload.of(Mode.NONE.name())).join();
        }
        List<Measurement> all = Stream.of(Mode.values()).map(Measurement::new).toList();
        for (int i = 0; i < ROUNDS; i++) {
            all.forEach(each -> each.runRound(group));
        }
        return String.join("\t", all.stream().map(Measurement::row).toList());
    }

    private static final class Measurement {
        private final Mode mode;
        private final Histogram latencies = new Histogram(3);
        private long queries;

        Measurement(Mode mode) {
            this.mode = mode;
        }

        void runRound(RaftGroup group) {
            long start = System.nanoTime();
            CompletableFuture<Void> reader = CompletableFuture.runAsync(() -> read(group, start));
            List<CompletableFuture<Long>> writes = new ArrayList<>();
            for (long offset = 0; offset < ROUND_NANOS; offset += WRITE_INTERVAL_NANOS) {
                long due = start + offset;
                parkUntil(due);
                writes.add(group.propose(COMMAND).thenApply(result -> System.nanoTime() - due));
            }
            writes.forEach(write -> latencies.recordValue(write.join()));
            reader.join();
        }

        private void read(RaftGroup group, long startNanos) {
            while (mode != Mode.NONE && System.nanoTime() - startNanos < ROUND_NANOS) {
                group.read(Payload.of(mode.name())).join();
                queries++;
            }
        }

        String row() {
            return String.format(
                    Locale.ROOT,
                    "| %s | %.2f | %.2f | %,d | %,d |",
                    mode.label,
                    latencies.getValueAtPercentile(50) / 1e6,
                    latencies.getValueAtPercentile(99) / 1e6,
                    latencies.getTotalCount(),
                    queries);
        }
    }

    private static void parkUntil(long nanos) {
        while (nanos - System.nanoTime() > 0) {
            LockSupport.parkNanos(nanos - System.nanoTime());
        }
    }

    /** Has no state. A query names its mode. */
    private static final class SlowQueries implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            Mode mode = Mode.valueOf(query.asString());
            long end = System.nanoTime() + QUERY_NANOS;
            if (mode == Mode.CONCURRENT_BLOCKED) {
                parkUntil(end);
            }
            long steps = 0;
            while (mode != Mode.NONE && end - System.nanoTime() > 0) {
                steps++;
            }
            return Payload.of(steps);
        }

        @Override
        public @Nullable PreparedQuery<Payload> prepareQuery(Payload query) {
            return switch (Mode.valueOf(query.asString())) {
                case NONE, SERIAL -> null;
                case CONCURRENT, CONCURRENT_BLOCKED -> () -> query(query);
            };
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
