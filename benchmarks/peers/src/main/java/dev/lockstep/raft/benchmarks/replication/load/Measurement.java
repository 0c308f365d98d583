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
        double p999Millis) {
    /** The result of a node that had no share in a load. */
    public static final Measurement NONE = new Measurement(0, 0, false, 0, 0, 0, 0);

    /** Adds the result of a concurrent load. Each percentile is the worse of the two. */
    public Measurement plus(Measurement other) {
        return new Measurement(
                operations + other.operations,
                errors + other.errors,
                overloaded || other.overloaded,
                Math.max(seconds, other.seconds),
                Math.max(p50Millis, other.p50Millis),
                Math.max(p99Millis, other.p99Millis),
                Math.max(p999Millis, other.p999Millis));
    }
}
