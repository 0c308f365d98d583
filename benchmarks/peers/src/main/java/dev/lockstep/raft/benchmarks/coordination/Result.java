package dev.lockstep.raft.benchmarks.coordination;

/** The rate and latency of one workload. */
record Result(double perSecond, long p50Nanos, long p99Nanos) {
    static Result parse(String line) {
        String[] fields = line.split(" ", -1);
        return new Result(
                Double.parseDouble(fields[0]),
                Long.parseLong(fields[1]),
                Long.parseLong(fields[2]));
    }

    String format() {
        return perSecond + " " + p50Nanos + " " + p99Nanos;
    }
}
