package dev.lockstep.raft.harness.nemesis;

import dev.lockstep.raft.harness.cluster.Cluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/** Faults of a node's process, clock or disk. */
final class NodeFaults {
    /** Clock offsets are powers of two seconds below this exponent: 1 s to 3 days. */
    private static final int CLOCK_EXPONENTS = 19;

    private NodeFaults() {}

    static void killOne(Episode episode) throws IOException, InterruptedException {
        kill(episode, episode.targets().subList(0, 1));
    }

    static void killMajority(Episode episode) throws IOException, InterruptedException {
        kill(episode, majority(episode));
    }

    static void killAll(Episode episode) throws IOException, InterruptedException {
        kill(episode, episode.targets());
    }

    /**
     * Half of the time, the first node is killed and restarted ahead of the others. It then lacks
     * committed entries and is the first to campaign, which tests the voters' log check.
     */
    private static void kill(Episode episode, List<String> nodes)
            throws IOException, InterruptedException {
        Cluster cluster = episode.cluster();
        String first = nodes.get(0);
        List<String> others = nodes.subList(1, nodes.size());
        boolean staggered = !others.isEmpty() && episode.random().nextBoolean();
        episode.note(staggered ? "killed " + first + ", then " + others : "killed " + nodes);
        cluster.kill(first);
        if (staggered) {
            episode.waitOneStep();
        }
        for (String node : others) {
            cluster.kill(node);
            episode.onHeal(() -> cluster.start(node));
        }
        if (staggered) {
            episode.onHeal(episode::waitOneStep);
        }
        episode.onHeal(() -> cluster.start(first));
    }

    static void pause(Episode episode) throws IOException, InterruptedException {
        String node = episode.targets().get(0);
        episode.note("paused " + node);
        episode.cluster().pause(node);
        episode.onHeal(() -> episode.cluster().resume(node));
    }

    static void jumpClocks(Episode episode) throws IOException, InterruptedException {
        Random random = episode.random();
        List<String> nodes = episode.targets();
        for (String node : nodes.subList(0, 1 + random.nextInt(nodes.size()))) {
            long seconds = (random.nextBoolean() ? 1L : -1L) << random.nextInt(CLOCK_EXPONENTS);
            episode.note("moved the clock of " + node + " by " + seconds + " s");
            episode.cluster().setClockOffset(node, Duration.ofSeconds(seconds));
            episode.onHeal(() -> episode.cluster().setClockOffset(node, Duration.ZERO));
        }
    }

    /** The nodes must resume without a restart. */
    static void fillDisks(Episode episode) throws IOException, InterruptedException {
        List<String> nodes =
                episode.random().nextInt(3) == 0
                        ? majority(episode)
                        : episode.targets().subList(0, 1);
        episode.note("filled the disk of " + nodes);
        for (String node : nodes) {
            episode.cluster().fillDisk(node);
            episode.onHeal(() -> episode.cluster().healDisk(node));
        }
    }

    /** A host never retries a failed fsync, so healing includes a restart. */
    static void failFsync(Episode episode) throws IOException, InterruptedException {
        Cluster cluster = episode.cluster();
        String node = episode.targets().get(0);
        episode.note("failed fsync on " + node);
        cluster.failFsync(node);
        episode.onHeal(
                () -> {
                    cluster.healDisk(node);
                    cluster.kill(node);
                    cluster.start(node);
                });
    }

    private static List<String> majority(Episode episode) {
        List<String> nodes = episode.targets();
        return nodes.subList(0, nodes.size() / 2 + 1);
    }
}
