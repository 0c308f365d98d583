package dev.lockstep.raft.benchmarks.coordination;

/** The rate and latency of one workload. */
record Result(double perSecond, long p50Nanos, long p99Nanos) {}
