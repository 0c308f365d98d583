package dev.lockstep.raft.harness.rocksdb;

import dev.lockstep.raft.harness.cluster.Cluster;
import dev.lockstep.raft.harness.nemesis.Episode;
import dev.lockstep.raft.harness.nemesis.Nemesis;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Takes the shards from three hosts to six, destroys one of the first three, and returns to three.
 * During the moves it kills a new host, then a first one, then one that is leaving. A later episode
 * reuses the names, on empty disks.
 */
final class Resize implements Nemesis {
    private final ShardsApplication application;
    private final ShardChecks checks;

    Resize(ShardsApplication application) {
        this.application = application;
        checks = new ShardChecks(application);
    }

    @Override
    public String name() {
        return "resize";
    }

    @Override
    public void inject(Episode episode) throws IOException, InterruptedException {
        Cluster cluster = episode.cluster();
        List<String> first = new ArrayList<>(inService(cluster));
        List<String> added = new ArrayList<>(cluster.nodes());
        added.removeAll(first);
        Collections.shuffle(first, episode.random());
        Collections.shuffle(added, episode.random());

        added.forEach(application::add);
        for (String node : added) {
            cluster.wipe(node);
            cluster.start(node);
        }
        // Twice, because the log is kept back to the previous snapshot.
        for (int i = 0; i < 2; i++) {
            checks.write(episode, first.get(0));
            for (String node : first) {
                episode.retry(
                        "snapshots on " + node,
                        () -> send(cluster, node, Control.SNAPSHOT, List.of()));
            }
        }
        move(episode, "growth", inService(cluster), added.get(0)).run();

        String lost = first.get(0);
        application.retire(lost);
        cluster.kill(lost);
        cluster.wipe(lost);
        move(episode, "loss of " + lost, inService(cluster), first.get(2)).run();

        List<String> leaving = List.of(first.get(1), added.get(2));
        List<String> staying = List.of(first.get(2), added.get(0), added.get(1));
        Episode.Action shrinking = move(episode, "shrinking", staying, leaving.get(0));
        // The last moves continue while the schedule holds the fault.
        episode.onHeal(
                () -> {
                    shrinking.run();
                    for (String node : leaving) {
                        application.retire(node);
                        cluster.kill(node);
                    }
                    checks.read(episode, staying.get(0));
                });
    }

    /**
     * Sets a host list, and kills and restarts the victim while shards move.
     *
     * @return an action that waits for the remaining moves, and checks the result
     */
    private Episode.Action move(Episode episode, String phase, List<String> hosts, String victim)
            throws IOException, InterruptedException {
        Cluster cluster = episode.cluster();
        String via = hosts.stream().filter(node -> !node.equals(victim)).findFirst().orElseThrow();
        episode.retry(
                "the start of the " + phase, () -> send(cluster, via, Control.SET_HOSTS, hosts));
        long total = awaitMoves(episode, phase, via, hosts, Long.MAX_VALUE);
        long left =
                awaitMoves(
                        episode, phase, via, hosts, total * episode.random().nextInt(60, 95) / 100);
        cluster.kill(victim);
        cluster.start(victim);
        episode.note(
                "%s: killed %s with %d of %d moves left".formatted(phase, victim, left, total));
        return () -> {
            checks.write(episode, via);
            episode.retry(
                    "the end of the " + phase, () -> send(cluster, via, Control.SETTLED, hosts));
            checks.read(episode, via);
            checks.placement(episode, inService(cluster), hosts);
        };
    }

    /** Waits until at most {@code limit} moves are left, and returns their number. */
    private static long awaitMoves(
            Episode episode, String phase, String via, List<String> hosts, long limit)
            throws InterruptedException {
        long[] left = {0};
        episode.retry(
                "progress in the " + phase,
                () -> {
                    left[0] = send(episode.cluster(), via, Control.MOVES, hosts);
                    if (left[0] > limit) {
                        send(episode.cluster(), via, Control.SETTLED, hosts); // throws the reasons
                    }
                });
        return left[0];
    }

    private List<String> inService(Cluster cluster) {
        return application.nodesInService(cluster.nodes());
    }

    private static long send(Cluster cluster, String node, Control control, List<String> hosts)
            throws IOException {
        return RocksClient.control(
                cluster.clientAddress(node), control, hosts.toArray(String[]::new));
    }
}
