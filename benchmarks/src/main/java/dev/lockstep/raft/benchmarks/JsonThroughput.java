package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.benchmarks.process.FreePorts;
import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.TypedClient;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Compares the write throughput of a small inventory as a {@link JsonStateMachine} and on raw
 * payloads. Three hosts run in this process, and the two groups take turns.
 */
final class JsonThroughput {
    private static final int IN_FLIGHT = 500;
    private static final int WARM_UP_ROUNDS = 10;
    private static final int ROUNDS = 11;
    private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final List<String> ITEMS =
            IntStream.range(0, 100).mapToObj(i -> "item" + i).toList();
    private static final Codecs<Add, String, Long> CODECS =
            JsonCodecs.of(Add.class, String.class, Long.class);

    private record Add(String item, int amount) {}

    private record Stock(Map<String, Long> items) {}

    private static final class Json extends JsonStateMachine<Stock, Add, String, Long> {
        Json() {
            super(CODECS, Stock.class, new Stock(Map.of()));
        }

        @Override
        protected Long apply(Add add, Command entry, EventSink events) {
            return state().items().merge(add.item(), (long) add.amount(), Long::sum);
        }

        @Override
        protected Long read(String item) {
            return state().items().getOrDefault(item, 0L);
        }
    }

    private static final class Raw implements StateMachine {
        private final Map<String, Long> items = new HashMap<>();

        @Override
        public Payload apply(Command command) {
            return Payload.of(items.merge(command.payload().asString(), 1L, Long::sum));
        }

        @Override
        public Payload query(Payload item) {
            return Payload.of(items.getOrDefault(item.asString(), 0L));
        }

        @Override
        public SnapshotSource snapshot() {
            Map<String, Long> copy = Map.copyOf(items);
            return out -> {
                for (String item : ITEMS) {
                    out.writeLong(copy.getOrDefault(item, 0L));
                }
            };
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            for (String item : ITEMS) {
                items.put(item, in.readLong());
            }
        }
    }

    private JsonThroughput() {}

    static void run(Path parent) throws IOException {
        Path directory = Files.createTempDirectory(Files.createDirectories(parent), "json");
        List<String> peers = FreePorts.peers(3);
        List<RaftHost> hosts = new ArrayList<>();
        try {
            for (int n = 1; n <= peers.size(); n++) {
                hosts.add(
                        RaftHost.builder()
                                .cluster("json")
                                .node("n" + n)
                                .peers(String.join(",", peers))
                                .storage(FileStorage.in(directory.resolve("n" + n)))
                                .transport(NettyTransport.plaintext())
                                .extension(AdminServer.builder().build()) // collects metrics
                                .start());
            }
            compare(open(hosts, "raw", Raw::new), open(hosts, "json", Json::new).typed(CODECS));
        } finally {
            for (RaftHost host : hosts) {
                host.close();
            }
            DiskUsage.delete(directory);
        }
    }

    /** Opens a group on all hosts, and returns its leader. */
    private static RaftGroup open(
            List<RaftHost> hosts, String name, Supplier<StateMachine> machines) {
        List<RaftGroup> replicas =
                hosts.stream().map(host -> host.open(name, machines.get())).toList();
        String leader = replicas.get(0).awaitLeader().join().value();
        return replicas.get(Integer.parseInt(leader.substring(1)) - 1);
    }

    private static void compare(RaftGroup raw, TypedClient<Add, String, Long> json) {
        double[] rawRates = new double[ROUNDS];
        double[] jsonRates = new double[ROUNDS];
        double[] ratios = new double[ROUNDS];
        for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
            int at = Math.max(round, 0);
            rawRates[at] = writesPerSecond(i -> raw.propose(Payload.of(ITEMS.get(i))));
            jsonRates[at] = writesPerSecond(i -> json.propose(new Add(ITEMS.get(i), 1)));
            ratios[at] = jsonRates[at] / rawRates[at];
        }
        System.out.printf(
                Locale.ROOT,
                "writes: %.0f per second with JSON, %.0f raw, ratio %.2f%n",
                JsonBenchmark.median(jsonRates),
                JsonBenchmark.median(rawRates),
                JsonBenchmark.median(ratios));
    }

    private static double writesPerSecond(IntFunction<CompletableFuture<?>> writeItem) {
        CompletableFuture<?>[] inFlight = new CompletableFuture<?>[IN_FLIGHT];
        long beginNanos = System.nanoTime();
        long writes = 0;
        do {
            for (int i = 0; i < IN_FLIGHT; i++) {
                if (writes > 0) {
                    inFlight[i].join();
                }
                inFlight[i] = writeItem.apply(i % ITEMS.size());
            }
            writes += IN_FLIGHT;
        } while (System.nanoTime() - beginNanos < ROUND_NANOS);
        CompletableFuture.allOf(inFlight).join();
        return writes * 1e9 / (System.nanoTime() - beginNanos);
    }
}
