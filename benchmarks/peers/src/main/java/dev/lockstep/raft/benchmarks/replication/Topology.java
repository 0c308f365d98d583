package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.replication.adapter.Api;
import dev.lockstep.raft.benchmarks.replication.adapter.StoreMode;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The size, network, number of groups, state machine and interface of a cluster. */
record Topology(
        int nodes, boolean tls, Duration delay, int groups, @Nullable StoreMode store, Api api) {
    /** Returns whether the heartbeats of a resting cluster would slow down the measured one. */
    boolean isBusyAtRest() {
        return groups > 1;
    }
}
