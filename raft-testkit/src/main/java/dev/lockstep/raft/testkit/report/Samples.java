package dev.lockstep.raft.testkit.report;

import dev.lockstep.raft.testkit.check.Operation.Outcome;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Stores the times and outcomes of millions of operations in arrays. */
final class Samples {
    private Outcome[] outcomes = new Outcome[256];
    private long[] latencies = new long[256];
    private long[] returns = new long[256];
    private int size;

    /** The operations that returned in one interval. Only successes have a latency. */
    static final class Bucket {
        private final int[] totals = new int[Outcome.values().length];
        private long[] sortedLatencies = new long[16];

        @SuppressWarnings("EnumOrdinal")
        int total(Outcome outcome) {
            return totals[outcome.ordinal()];
        }

        /** Returns a nearest-rank percentile of latency, or NaN if no operation succeeded. */
        double latencyNanos(int percentile) {
            int rank = (int) (((long) total(Outcome.OK) * percentile + 99) / 100);
            return rank == 0 ? Double.NaN : (double) sortedLatencies[rank - 1];
        }

        @SuppressWarnings("EnumOrdinal")
        private void add(Outcome outcome, long latencyNanos) {
            int index = totals[outcome.ordinal()]++;
            if (outcome == Outcome.OK) {
                if (index == sortedLatencies.length) {
                    sortedLatencies = Arrays.copyOf(sortedLatencies, 2 * index);
                }
                sortedLatencies[index] = latencyNanos;
            }
        }
    }

    void add(Outcome outcome, long invokedNanos, long returnedNanos) {
        if (size == returns.length) {
            outcomes = Arrays.copyOf(outcomes, 2 * size);
            latencies = Arrays.copyOf(latencies, 2 * size);
            returns = Arrays.copyOf(returns, 2 * size);
        }
        outcomes[size] = outcome;
        latencies[size] = returnedNanos - invokedNanos;
        returns[size++] = returnedNanos;
    }

    int size() {
        return size;
    }

    long lastReturnNanos() {
        return Arrays.stream(returns, 0, size).max().orElse(0);
    }

    /** Returns the return times of successful operations in ascending order. */
    long[] successTimes() {
        LongStream.Builder times = LongStream.builder();
        for (int i = 0; i < size; i++) {
            if (outcomes[i] == Outcome.OK) {
                times.add(returns[i]);
            }
        }
        return times.build().sorted().toArray();
    }

    /** Divides a closed interval into buckets of equal length. */
    List<Bucket> buckets(long fromNanos, long toNanos, int parts) {
        List<Bucket> buckets = Stream.generate(Bucket::new).limit(parts).toList();
        double bucketNanos = Math.max(1, toNanos - fromNanos) / (double) parts;
        for (int i = 0; i < size; i++) {
            if (returns[i] >= fromNanos && returns[i] <= toNanos) {
                int index = Math.min(parts - 1, (int) ((returns[i] - fromNanos) / bucketNanos));
                buckets.get(index).add(outcomes[i], latencies[i]);
            }
        }
        buckets.forEach(each -> Arrays.sort(each.sortedLatencies, 0, each.total(Outcome.OK)));
        return buckets;
    }
}
