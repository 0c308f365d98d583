package dev.lockstep.raft.harness.nemesis;

import dev.lockstep.raft.harness.cluster.Admin;
import dev.lockstep.raft.harness.cluster.Cluster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Faults that use the application's administrative operations. A failed request may still have
 * taken effect, so each retry of a membership change first looks at the cluster's state.
 */
final class AdminFaults {
    private final Episode episode;
    private final Cluster cluster;
    private final Recovery recovery;
    private final Admin admin;
    private int succeeded;
    private int failed;

    AdminFaults(Episode episode) {
        this.episode = episode;
        this.cluster = episode.cluster();
        this.recovery = episode.recovery();
        this.admin = cluster.application().admin().orElseThrow();
    }

    void wipe() throws IOException, InterruptedException {
        String node = episode.targets().get(0);
        recovery.await("all nodes to vote", () -> voters().containsAll(cluster.nodes()));
        episode.note("wiped and replaced " + node);
        cluster.kill(node);
        cluster.wipe(node);
        cluster.start(node);
        recovery.retry(
                node + " to start",
                () -> cluster.application().leaderTerm(cluster.clientAddress(node)));
        episode.onHeal(
                () -> {
                    recovery.await("the replacement of " + node, () -> replace(node));
                    // Until it serves, the voter of this name could still be the lost replica.
                    recovery.await(
                            node + " to vote",
                            () -> cluster.isReady(node) && voters().contains(node));
                });
    }

    private boolean replace(String node) throws IOException {
        try {
            admin.replace(leader(), node);
        } catch (IOException e) {
            if (!cluster.isReady(node)) {
                throw e;
            }
        }
        return true;
    }

    /** Removes up to a minority, and adds it again while the episode's other faults are active. */
    void changeMembers() throws InterruptedException {
        List<String> targets = episode.targets();
        List<String> nodes =
                targets.subList(0, 1 + episode.random().nextInt((targets.size() - 1) / 2));
        episode.note("removed and added " + nodes);
        for (String node : nodes) {
            recovery.await("the removal of " + node, () -> remove(node));
            episode.onHeal(() -> recovery.await(node + " to vote", () -> add(node)));
        }
        episode.waitOneStep();
        for (String node : nodes) {
            episode.repeat(() -> attempt(() -> add(node)));
        }
    }

    private boolean remove(String node) throws IOException {
        if (voters().contains(node)) {
            admin.remove(leader(), node);
        }
        return true;
    }

    /** Returns whether the node votes, and asks for it to be added if not. */
    private boolean add(String node) throws IOException {
        if (voters().contains(node)) {
            return true;
        }
        admin.add(leader(), node);
        return false;
    }

    void transfer() {
        repeat(
                "transfers",
                () -> {
                    String leader = recovery.leader();
                    List<String> others = new ArrayList<>(cluster.nodes());
                    others.remove(leader);
                    admin.transferLeadership(
                            cluster.clientAddress(leader),
                            others.get(episode.random().nextInt(others.size())));
                });
    }

    void snapshot() {
        repeat(
                "snapshots",
                () -> {
                    String node = episode.targets().get(0);
                    if (!cluster.isRunning(node)) {
                        throw new IOException(node + " is not running");
                    }
                    admin.snapshot(cluster.clientAddress(node));
                });
    }

    /** Under other faults every request may fail. One must succeed once they are healed. */
    private void repeat(String what, Episode.Action request) {
        episode.repeat(() -> attempt(request));
        episode.afterHeal(
                () -> {
                    if (succeeded == 0) {
                        recovery.await(
                                what + " to succeed",
                                () -> {
                                    request.run();
                                    return true;
                                });
                        succeeded++;
                    }
                    episode.note(
                            succeeded + " of " + (succeeded + failed) + " " + what + " succeeded");
                });
    }

    private void attempt(Episode.Action request) throws InterruptedException {
        try {
            request.run();
            succeeded++;
        } catch (IOException expectedUnderFaults) {
            failed++;
        }
    }

    private Set<String> voters() throws IOException {
        return admin.voters(leader());
    }

    private InetSocketAddress leader() throws IOException {
        return cluster.clientAddress(recovery.leader());
    }
}
