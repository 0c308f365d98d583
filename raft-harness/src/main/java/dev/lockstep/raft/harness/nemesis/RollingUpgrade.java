package dev.lockstep.raft.harness.nemesis;

import dev.lockstep.raft.harness.cluster.Cluster;
import dev.lockstep.raft.harness.cluster.Version;
import java.io.IOException;
import java.util.List;

/**
 * Upgrades the nodes one at a time, and holds the cluster in a mixed state part of the way through.
 * The first episode starts from a cluster that the previous version bootstrapped. Later ones first
 * roll all nodes back and let that version write.
 */
final class RollingUpgrade {
    private RollingUpgrade() {}

    static void inject(Episode episode) throws IOException, InterruptedException {
        List<String> nodes = episode.targets();
        if (!episode.isFirst()) {
            episode.note("rolled back");
            restart(episode, nodes, Version.PREVIOUS);
        }
        int count = 1 + episode.random().nextInt(Math.max(1, nodes.size() - 1));
        List<String> early = nodes.subList(0, count);
        List<String> late = nodes.subList(count, nodes.size());
        episode.note("upgraded " + early + ", then " + late);
        restart(episode, early, Version.CURRENT);
        episode.onHeal(() -> restart(episode, late, Version.CURRENT));
    }

    private static void restart(Episode episode, List<String> nodes, Version version)
            throws IOException, InterruptedException {
        Cluster cluster = episode.cluster();
        episode.recovery().awaitAllReady();
        for (String node : nodes) {
            cluster.stop(node);
            cluster.setVersion(node, version);
            cluster.start(node);
            episode.recovery().awaitAllReady();
            episode.waitOneStep();
        }
    }
}
