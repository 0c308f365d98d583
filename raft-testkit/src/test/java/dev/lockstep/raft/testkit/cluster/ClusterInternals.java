package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftHost;
import java.util.List;
import java.util.function.BiConsumer;

/** Gives the tests of other packages the methods of {@link RaftCluster} that are not public. */
public final class ClusterInternals {
    private ClusterInternals() {}

    public static void configureHosts(
            RaftCluster cluster, BiConsumer<NodeId, RaftHost.Builder> settings) {
        cluster.configureHosts(settings);
    }

    public static void cut(RaftCluster cluster, NodeId one, NodeId other) {
        cluster.cut(one, other);
    }

    public static void cutOneWay(RaftCluster cluster, NodeId from, NodeId to) {
        cluster.cutOneWay(from, to);
    }

    public static boolean areConnected(RaftCluster cluster, NodeId one, NodeId other) {
        return cluster.areConnected(one, other);
    }

    public static List<String> running(RaftCluster cluster) {
        return cluster.running();
    }

    public static List<String> deferredFailures(RaftCluster cluster) {
        return cluster.deferredFailures();
    }
}
