package dev.lockstep.raft.harness.nemesis;

import dev.lockstep.raft.harness.cluster.Cluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;

/** Partitions and other faults of the links between nodes. */
final class LinkFaults {
    private interface LinkAction {
        void apply(String from, String to) throws IOException, InterruptedException;
    }

    private LinkFaults() {}

    static void halves(Episode episode) throws IOException, InterruptedException {
        List<String> nodes = episode.targets();
        isolate(episode, nodes.subList(0, nodes.size() / 2));
    }

    static void isolateLeader(Episode episode) throws IOException, InterruptedException {
        isolate(episode, List.of(episode.leader()));
    }

    private static void isolate(Episode episode, List<String> side)
            throws IOException, InterruptedException {
        episode.note("isolated " + side);
        apply(episode, crossing(side), episode.cluster()::cut);
    }

    static void oneWay(Episode episode) throws IOException, InterruptedException {
        String node = episode.targets().get(0);
        boolean outbound = episode.random().nextBoolean();
        episode.note("dropped traffic " + (outbound ? "from " : "to ") + node);
        apply(episode, (from, to) -> node.equals(outbound ? from : to), episode.cluster()::cut);
    }

    /** Two sides that reach only the node between them, so that each sees a majority. */
    static void bridge(Episode episode) throws IOException, InterruptedException {
        List<String> nodes = episode.targets();
        int middle = nodes.size() / 2;
        List<String> left = nodes.subList(0, middle);
        String bridge = nodes.get(middle);
        episode.note(
                "only "
                        + bridge
                        + " connects "
                        + left
                        + " and "
                        + nodes.subList(middle + 1, nodes.size()));
        apply(
                episode,
                crossing(left).and(crossing(List.of(bridge)).negate()),
                episode.cluster()::cut);
    }

    /**
     * Each node reaches only its neighbors, so each of five sees a different majority. Three nodes
     * are all neighbors, so their ring carries traffic in one direction only.
     */
    static void ring(Episode episode) throws IOException, InterruptedException {
        List<String> nodes = episode.targets();
        boolean directed = nodes.size() == 3;
        episode.note((directed ? "one-way ring " : "ring ") + nodes);
        BiPredicate<String, String> next =
                (from, to) -> nodes.get((nodes.indexOf(from) + 1) % nodes.size()).equals(to);
        apply(
                episode,
                (from, to) -> !next.test(from, to) && (directed || !next.test(to, from)),
                episode.cluster()::cut);
    }

    /** Cuts one node off for two steps in every four. */
    static void flap(Episode episode) {
        String node = episode.targets().get(0);
        episode.note("flapped the links of " + node);
        episode.holdAtLeast(Duration.ofSeconds(16));
        AtomicInteger steps = new AtomicInteger();
        episode.repeat(
                () -> {
                    int phase = steps.getAndIncrement() % 4;
                    if (phase == 0) {
                        apply(episode, crossing(List.of(node)), episode.cluster()::cut);
                    } else if (phase == 2) {
                        episode.cluster().healLinks();
                    }
                });
    }

    static void slow(Episode episode) throws IOException, InterruptedException {
        String node = episode.targets().get(0);
        Duration delay = Duration.ofMillis(25L << episode.random().nextInt(6));
        episode.note("delayed the links of " + node + " by " + delay.toMillis() + " ms");
        apply(
                episode,
                crossing(List.of(node)),
                (from, to) -> episode.cluster().slow(from, to, delay));
    }

    static void halfOpen(Episode episode) throws IOException, InterruptedException {
        String node = episode.targets().get(0);
        episode.note("silenced the connections of " + node);
        // Outlast the transport's default keepalive timeout, so that the nodes reconnect by
        // themselves.
        episode.holdAtLeast(Duration.ofSeconds(10));
        apply(episode, crossing(List.of(node)), episode.cluster()::halfOpen);
    }

    private static BiPredicate<String, String> crossing(List<String> side) {
        return (from, to) -> side.contains(from) != side.contains(to);
    }

    private static void apply(
            Episode episode, BiPredicate<String, String> affected, LinkAction action)
            throws IOException, InterruptedException {
        Cluster cluster = episode.cluster();
        for (String from : cluster.nodes()) {
            for (String to : cluster.nodes()) {
                if (!from.equals(to) && affected.test(from, to)) {
                    action.apply(from, to);
                }
            }
        }
        episode.onHeal(cluster::healLinks);
    }
}
