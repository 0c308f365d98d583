package dev.lockstep.raft.benchmarks.replication;

import java.time.Duration;

/** The size, network, number of groups and state machine of a cluster. */
record Topology(int nodes, boolean tls, Duration delay, int groups, boolean rocksDb) {
    /** Returns whether the heartbeats of a resting cluster would slow down the measured one. */
    boolean isBusyAtRest() {
        return groups > 1;
    }
}
