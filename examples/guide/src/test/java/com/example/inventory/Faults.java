package com.example.inventory;

import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.time.Duration;

/** Injects a fault into a simulated cluster in the middle of a call. */
final class Faults {
    /** Much shorter than a message takes. */
    private static final Duration STEP = Duration.ofNanos(10_000);

    private Faults() {}

    /** Runs the fault as soon as the replica's log has grown by that many entries. */
    static void afterAppends(RaftCluster cluster, RaftGroup replica, int entries, Runnable fault) {
        cluster.pass(Duration.ofSeconds(1)); // lets earlier entries arrive
        poll(cluster, replica, replica.status().lastIndex() + entries, fault);
    }

    private static void poll(RaftCluster cluster, RaftGroup replica, long index, Runnable fault) {
        if (replica.status().lastIndex() >= index) {
            fault.run();
        } else {
            cluster.later(STEP, () -> poll(cluster, replica, index, fault));
        }
    }

    static String otherThan(RaftCluster cluster, String node) {
        return cluster.nodes().get(cluster.nodes().get(0).equals(node) ? 1 : 0);
    }
}
