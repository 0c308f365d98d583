package dev.lockstep.raft.shards;

import static dev.lockstep.raft.shards.SimulatedHosts.nodes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.RaftOptions;
import java.time.Duration;
import java.util.IntSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Grows a set by a third, and prints what a host needs when it is idle afterwards. */
class ScaleTest {
    @Tag("slow")
    @Test
    void tenthOfTheSize() {
        grow(102, 3, 4);
    }

    @Tag("long")
    @Timeout(1800)
    @Test
    void thousandShardsOnFortyHosts() {
        grow(1024, 30, 40);
    }

    private static void grow(int count, int before, int after) {
        long emptyBytes = usedBytes();
        SimulatedHosts hosts = new SimulatedHosts(1, count);
        hosts.options = RaftOptions.defaults().with().sleepAfter(Duration.ofSeconds(2)).build();
        hosts.found(before).add(before + 1, after);
        long startNanos = hosts.time.now();

        ShardStatus status = hosts.move("n1", nodes(1, after));

        long moveNanos = hosts.time.now() - startNanos;
        int minimum = (after - before) * (3 * count / after);
        assertThat(hosts.invariants.copies).isBetween(minimum, minimum + minimum / 10);
        hosts.pass(20_000);
        IntSummaryStatistics held =
                hosts.all().stream().mapToInt(node -> hosts.held(node).size()).summaryStatistics();
        assertThat(held.getSum()).isEqualTo(3L * count);
        assertThat(held.getMax() - held.getMin()).isLessThanOrEqualTo(1);
        IntSummaryStatistics led =
                hosts.shards("n1").status().hosts().stream()
                        .mapToInt(ShardStatus.Host::leaders)
                        .summaryStatistics();
        assertThat(led.getMax() - led.getMin()).isLessThanOrEqualTo(1);

        Map<String, Integer> sent = new TreeMap<>();
        hosts.network.watch(
                e -> sent.merge(e.message().getClass().getSimpleName(), 1, Integer::sum));
        long messages = hosts.network.figures().sent();
        hosts.pass(60_000);
        messages = hosts.network.figures().sent() - messages;
        System.out.printf(
                "%d shards, %d to %d hosts: %d copies (at least %d) in %d s; %d to %d replicas a host;"
                        + " %d KiB of heap a host with its simulated disk; %.1f idle messages a"
                        + " second and host: %s%n",
                status.shards().size(),
                before,
                after,
                hosts.invariants.copies,
                minimum,
                TimeUnit.NANOSECONDS.toSeconds(moveNanos),
                held.getMin(),
                held.getMax(),
                (usedBytes() - emptyBytes) / 1024 / hosts.all().size(),
                messages / 60.0 / hosts.running().size(),
                sent);
    }

    private static long usedBytes() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }
}
