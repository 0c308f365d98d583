package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.map.Listing;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Counts the bytes that the simulation's thread allocates, which runs the hosts and observers. */
class ObserverCostSimulationTest {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    @Test
    void putBesideAnObserverCostsUnderTwiceAsMuchWithTenTimesTheKeys() {
        long small = leastBytesOfAPut(2_000);

        assertThat(leastBytesOfAPut(20_000)).isLessThan(2 * small);
    }

    private static long leastBytesOfAPut(int keys) {
        try (CoordinationSimulation sim = new CoordinationSimulation(1)) {
            DistributedMap map = sim.client().coordination().map("m");
            for (int first = 0; first < keys; first += 100) {
                Write[] puts =
                        IntStream.range(first, first + 100)
                                .mapToObj(i -> Write.put("k" + i, "old"))
                                .toArray(Write[]::new);
                sim.await("keys are written", map.commitAsync(Transaction.of(puts))::isDone);
            }
            Thread counted = Thread.currentThread();
            List<Listing> reports = new ArrayList<>();
            List<String> seen = new ArrayList<>();
            map.observe(
                    "",
                    all -> {
                        assertThat(Thread.currentThread()).isSameAs(counted);
                        reports.add(all);
                        seen.add(all.texts().put("k0", "the observer's own"));
                    });
            sim.await("the first report", () -> !seen.isEmpty());

            long least = Long.MAX_VALUE;
            for (int i = 0; i < 10; i++) {
                String value = "new" + i;
                long before = THREADS.getCurrentThreadAllocatedBytes();
                var put = map.commitAsync(Transaction.of(Write.put("k0", value)));
                sim.await("the put is reported", () -> put.isDone() && seen.contains(value));
                least = Math.min(least, THREADS.getCurrentThreadAllocatedBytes() - before);
            }

            assertThat(reports.stream().map(all -> all.texts().get("k0"))).isEqualTo(seen);
            assertThat(reports.getLast().entries()).hasSize(keys);
            return least;
        }
    }
}
