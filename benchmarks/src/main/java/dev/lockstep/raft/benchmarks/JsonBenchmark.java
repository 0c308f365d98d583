package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.ref.Reference;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Measures what a {@link JsonStateMachine} costs: snapshots, hashes and lookups in a million orders
 * with record keys, and {@link JsonThroughput}.
 *
 * <p>Arguments: a directory, and the parts to run (default: {@code snapshot hash lookup writes}).
 *
 * <p>It runs in one JVM with a 2 GiB heap. The first three parts use orders that each have a
 * mutable list, and report the median of five rounds.
 *
 * <ul>
 *   <li>{@code snapshot}: CPU and elapsed time of the capture, which pauses the apply thread, and
 *       of writing it; the capture's heap.
 *   <li>{@code hash}: the same times for the hash with which replicas compare their states.
 *   <li>{@code lookup}: CPU time of a lookup by a random key, beside a {@code HashMap} with the
 *       same entries.
 *   <li>{@code writes}: 500 writes in flight to an inventory of 100 items on three hosts, beside
 *       the same logic on raw payloads.
 * </ul>
 *
 * <p>In {@code writes}, the two groups take turns of 1 s: ten to warm up, then eleven. The result
 * is their median ratio. The hosts collect metrics.
 */
public final class JsonBenchmark {
    private static final List<String> PARTS = List.of("snapshot", "hash", "lookup", "writes");
    private static final int ORDERS = 1_000_000;
    private static final int ROUNDS = 5;

    private record Key(String shop, long number) {}

    private record Line(String item, int amount) {}

    private record Order(String customer, BigDecimal total, List<Line> lines) {}

    private record State(Map<Key, Order> orders) {}

    private static final class Orders extends JsonStateMachine<State, String, String, String> {
        Orders() {
            super(
                    JsonCodecs.of(String.class, String.class, String.class),
                    State.class,
                    new State(Map.of()));
            for (int n = 0; n < ORDERS; n++) {
                List<Line> lines = new ArrayList<>(List.of(new Line("item" + n % 1000, 1)));
                orders().put(key(n), new Order("c" + n, BigDecimal.valueOf(n, 2), lines));
            }
        }

        Map<Key, Order> orders() {
            return state().orders();
        }

        @Override
        protected String apply(String command, Command entry, EventSink events) {
            return command;
        }

        @Override
        protected String read(String query) {
            return query;
        }
    }

    /** The times of one step in all rounds. Elapsed time includes garbage collections. */
    private static final class Timer {
        private final double[] cpuMillis = new double[ROUNDS];
        private final double[] elapsedMillis = new double[ROUNDS];
        private int round;

        <T> T time(Supplier<T> step) {
            long cpuNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
            long beginNanos = System.nanoTime();
            T result = step.get();
            elapsedMillis[round] = (System.nanoTime() - beginNanos) / 1e6;
            cpuMillis[round++] =
                    (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - cpuNanos)
                            / 1e6;
            return result;
        }

        void print(String name) {
            System.out.printf(
                    Locale.ROOT,
                    "%s: %.0f ms of CPU, %.0f ms elapsed (first round: %.0f and %.0f)%n",
                    name,
                    median(cpuMillis),
                    median(elapsedMillis),
                    cpuMillis[0],
                    elapsedMillis[0]);
        }
    }

    private JsonBenchmark() {}

    /** Runs the benchmark. */
    public static void main(String[] arguments) throws IOException {
        List<String> parts = List.of(arguments).subList(1, arguments.length);
        if (!PARTS.containsAll(parts)) {
            throw new IllegalArgumentException("the parts are " + PARTS + ", not " + parts);
        }
        for (String part : parts.isEmpty() ? PARTS : parts) {
            switch (part) {
                case "snapshot" -> snapshot();
                case "hash" -> hash();
                case "lookup" -> lookup();
                default -> JsonThroughput.run(Path.of(arguments[0]));
            }
        }
    }

    private static Key key(int n) {
        return new Key("shop" + n % 50, n);
    }

    private static void snapshot() {
        long emptyMib = heapMib();
        Orders machine = new Orders();
        long stateMib = heapMib() - emptyMib;
        Timer capture = new Timer();
        Timer write = new Timer();
        for (int round = 0; round < ROUNDS; round++) {
            SnapshotSource source = capture.time(machine::snapshot);
            write.time(() -> write(source));
        }
        capture.print("snapshot, apply thread");
        write.print("snapshot, other thread");
        long beforeMib = heapMib();
        SnapshotSource source = machine.snapshot();
        try {
            System.out.printf(
                    "heap: state %d MiB, capture %d MiB%n", stateMib, heapMib() - beforeMib);
        } finally {
            Reference.reachabilityFence(source);
            Reference.reachabilityFence(machine);
        }
    }

    private static int write(SnapshotSource source) {
        try (DataOutputStream out = new DataOutputStream(OutputStream.nullOutputStream())) {
            source.writeTo(out);
            return out.size();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void hash() {
        StateHasher hasher = Objects.requireNonNull(new Orders().stateHasher());
        Timer capture = new Timer();
        Timer compute = new Timer();
        for (int round = 0; round < ROUNDS; round++) {
            LongSupplier captured = capture.time(hasher::capture);
            compute.time(captured::getAsLong);
        }
        capture.print("hash, apply thread");
        compute.print("hash, other thread");
    }

    private static void lookup() {
        Map<Key, Order> orders = new Orders().orders();
        Map<Key, Order> baseline = new HashMap<>(orders);
        Key[] keys =
                new Random(1)
                        .ints(ORDERS, 0, ORDERS)
                        .mapToObj(JsonBenchmark::key)
                        .toArray(Key[]::new);
        Timer state = new Timer();
        Timer hashMap = new Timer();
        for (int round = 0; round < ROUNDS; round++) {
            state.time(() -> findAll(orders, keys));
            hashMap.time(() -> findAll(baseline, keys));
        }
        double stateNanos = median(state.cpuMillis) * 1e6 / keys.length;
        double hashMapNanos = median(hashMap.cpuMillis) * 1e6 / keys.length;
        System.out.printf(
                Locale.ROOT,
                "lookup: %.0f ns in the state, %.0f ns in a HashMap, ratio %.1f%n",
                stateNanos,
                hashMapNanos,
                stateNanos / hashMapNanos);
    }

    private static int findAll(Map<Key, Order> orders, Key[] keys) {
        for (Key key : keys) {
            Objects.requireNonNull(orders.get(key), "an order is missing");
        }
        return keys.length;
    }

    private static long heapMib() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() >> 20;
    }

    static double median(double[] values) {
        return Arrays.stream(values).sorted().toArray()[values.length / 2];
    }
}
