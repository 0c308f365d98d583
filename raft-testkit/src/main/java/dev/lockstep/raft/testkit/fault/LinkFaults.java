package dev.lockstep.raft.testkit.fault;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Lane;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.host.SimulatedCluster;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.ArrayList;
import java.util.List;

/** Injects network faults. */
public final class LinkFaults {
    private static final long MAX_SLOWNESS_NANOS = 500_000_000L;

    private final SimulatedCluster cluster;
    private final SimulatedNetwork network;
    private final FaultTimers timers;

    public LinkFaults(SimulatedCluster cluster, FaultTimers timers) {
        this.cluster = cluster;
        this.network = cluster.network();
        this.timers = timers;
    }

    /** Cuts both directions between two nodes; each still reaches the others. */
    public void cutBoth(NodeId a, NodeId b, long lasts) {
        cut(a, b, lasts);
        cut(b, a, lasts);
    }

    private void cut(NodeId from, NodeId to, long lasts) {
        if (!from.equals(to)) {
            network.cut(from, to);
            timers.schedule(lasts, "mend", () -> network.mend(from, to));
        }
    }

    public void partition(SeededRandom dice, long lasts) {
        List<NodeId> side = new ArrayList<>();
        List<NodeId> other = new ArrayList<>();
        cluster.nodes().forEach(node -> (dice.nextBoolean() ? side : other).add(node));
        for (NodeId a : side) {
            other.forEach(b -> cutBoth(a, b, lasts));
        }
    }

    public void cutOneWay(NodeId node, SeededRandom dice, long lasts) {
        for (NodeId other : cluster.nodes()) {
            if (dice.nextBoolean()) {
                if (dice.nextBoolean()) {
                    cut(node, other, lasts);
                } else {
                    cut(other, node, lasts);
                }
            }
        }
    }

    public void clog(NodeId node, SeededRandom dice, long lasts) {
        Lane from = dice.nextBoolean() ? Lane.CONTROL : Lane.LOG;
        for (NodeId other : cluster.nodes()) {
            if (dice.nextBoolean()) {
                network.clog(node, other, from, lasts);
            }
            if (dice.nextBoolean()) {
                network.clog(other, node, from, lasts);
            }
        }
    }

    public void slow(NodeId node, SeededRandom dice, long lasts) {
        NodeId other = dice.pick(cluster.nodes());
        long slowness = dice.nextLong(MAX_SLOWNESS_NANOS);
        network.slow(node, other, slowness);
        network.slow(other, node, slowness);
        timers.schedule(
                lasts,
                "fast again",
                () -> {
                    network.slow(node, other, 0);
                    network.slow(other, node, 0);
                });
    }

    public void isolate(NodeId node, long lasts) {
        cluster.nodes().forEach(other -> cutBoth(node, other, lasts));
    }
}
