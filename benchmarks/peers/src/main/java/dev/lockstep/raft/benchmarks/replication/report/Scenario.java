package dev.lockstep.raft.benchmarks.replication.report;

import dev.lockstep.raft.benchmarks.replication.load.Load;

/** The conditions under which systems are compared in one table. */
public record Scenario(String suite, String load) {
    public static final Scenario FLOOR = new Scenario("floor", "disk and network alone");

    /** The scenario whose latency is compared with the floor. */
    static final Scenario SINGLE_WRITE = new Scenario("writes", Load.writes(1).label());

    String title() {
        return suite + ": " + load;
    }
}
