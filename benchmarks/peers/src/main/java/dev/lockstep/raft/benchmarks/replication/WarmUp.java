package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.replication.adapter.StoreMode;
import dev.lockstep.raft.benchmarks.replication.load.Load;
import dev.lockstep.raft.benchmarks.replication.load.Route;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Alternates between the loads that will be measured until the JIT compilers are nearly idle. Code
 * compiled for one load alone would be discarded when the next load takes another branch. The
 * average can hide a load that is still cold, so each cell also has a {@link Ramp}.
 *
 * @param fillingWrites the writes that fill a store first, whatever the limit. Finding a row costs
 *     more than finding that there is none, so systems are comparable only with equal stores
 */
record WarmUp(List<Load> loads, Duration limit, long fillingWrites) {
    private static final Duration SLICE = Duration.ofMillis(800);
    private static final Duration WINDOW = Duration.ofSeconds(6);
    private static final double IDLE_PERCENT = 6;
    private static final int HEAVY_BYTES_IN_FLIGHT = 32 * 1_024;

    private static final Load FILL = Load.parse("1000x150");

    static WarmUp of(Collection<Cell> cells, Duration limit) {
        Stream<Load> closedLoops =
                cells.stream().map(Cell::load).filter(load -> load.perSecond() == 0);
        boolean oneGroup = cells.stream().allMatch(cell -> cell.groups() == 1);
        Stream<Load> light = oneGroup ? Stream.of(Load.writes(16)) : Stream.empty();
        long keys =
                cells.stream()
                        .map(Cell::store)
                        .filter(Objects::nonNull)
                        .mapToLong(StoreMode::keys)
                        .max()
                        .orElse(0);
        return new WarmUp(Stream.concat(light, closedLoops).toList(), limit, keys);
    }

    /** Favors light loads, which run the per-batch code most often and add little to the logs. */
    private static Duration slice(Load load) {
        if (load.isLarge()) {
            return SLICE.dividedBy(20);
        }
        if (load.route() == Route.GROUP_LEADERS) {
            return SLICE;
        }
        boolean heavy = (long) load.inFlight() * load.bytes() > HEAVY_BYTES_IN_FLIGHT;
        return heavy || load.isRead() ? SLICE.dividedBy(4) : SLICE;
    }

    private void fill(Cluster cluster) throws IOException, InterruptedException {
        for (long written = 0; written < fillingWrites; ) {
            long operations = cluster.run(FILL, WINDOW.dividedBy(2)).operations();
            if (operations == 0) {
                throw new IOException("no write succeeded; see the leader's output.log");
            }
            written += operations;
        }
    }

    void run(Cluster cluster) throws IOException, InterruptedException {
        fill(cluster);
        cluster.startSlowReads();
        long startNanos = System.nanoTime();
        long windowNanos = startNanos;
        // The first call loads classes, which may discard compiled code.
        cluster.allocatedBytes();
        CpuTime before = cluster.cpuTime();
        for (int i = 0; System.nanoTime() - startNanos < limit.toNanos(); i++) {
            Load load = loads.get(i % loads.size());
            cluster.run(load, slice(load));
            if (CpuTime.PER_THREAD && System.nanoTime() - windowNanos > WINDOW.toNanos()) {
                CpuTime now = cluster.cpuTime();
                if (now.minus(before).compilingPercent() < IDLE_PERCENT) {
                    return;
                }
                before = now;
                windowNanos = System.nanoTime();
            }
        }
    }
}
