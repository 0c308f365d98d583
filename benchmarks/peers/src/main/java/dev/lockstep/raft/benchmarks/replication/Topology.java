package dev.lockstep.raft.benchmarks.replication;

import java.time.Duration;

/** The size and network of a cluster. */
record Topology(int nodes, boolean tls, Duration delay) {}
