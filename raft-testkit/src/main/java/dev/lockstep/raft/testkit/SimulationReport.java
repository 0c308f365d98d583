package dev.lockstep.raft.testkit;

import java.util.Map;

/**
 * Holds the statistics of a run that passed all checks.
 *
 * @param seed the seed that replays the run
 * @param nodes the initial number of hosts
 * @param virtualNanos the elapsed virtual time
 * @param realNanos the elapsed real time
 * @param cpuNanos the CPU time used
 * @param events the number of events executed
 * @param elections the number of leaders elected
 * @param faults the number of faults injected, by kind
 * @param sometimes how often each coverage condition was reached
 * @param messages the number of messages sent
 * @param messagesLost the number of messages dropped
 * @param ok the number of operations that succeeded
 * @param unknown the number of operations with an unknown outcome
 * @param failed the number of operations known to have had no effect
 * @param trace a hash of all events, identical for the same seed on every machine
 */
public record SimulationReport(
        long seed,
        int nodes,
        long virtualNanos,
        long realNanos,
        long cpuNanos,
        long events,
        long elections,
        Map<FaultKind, Integer> faults,
        Map<String, Long> sometimes,
        long messages,
        long messagesLost,
        long ok,
        long unknown,
        long failed,
        long trace) {
    long faultCount() {
        return faults.values().stream().mapToLong(count -> count).sum();
    }

    /** Returns a one-line summary. */
    @Override
    public String toString() {
        return String.format(
                "seed %d: %d nodes, %.1f s virtual in %d ms, %d events, %d elections, faults %s,"
                        + " %d messages (%d lost), %d ok, %d unknown, %d failed, trace %016x",
                seed,
                nodes,
                virtualNanos / 1e9,
                realNanos / 1_000_000,
                events,
                elections,
                faults,
                messages,
                messagesLost,
                ok,
                unknown,
                failed,
                trace);
    }
}
