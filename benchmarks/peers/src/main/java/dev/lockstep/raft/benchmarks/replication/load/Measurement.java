package dev.lockstep.raft.benchmarks.replication.load;

/**
 * The result of one load.
 *
 * @param operations the successful operations, which the percentiles describe
 * @param overloaded whether an open loop abandoned its schedule, which invalidates the percentiles
 */
public record Measurement(
        long operations,
        long errors,
        boolean overloaded,
        double seconds,
        double p50Millis,
        double p99Millis,
        double p999Millis) {}
