package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.replication.load.Load;
import dev.lockstep.raft.benchmarks.replication.report.Scenario;

/** One load in one suite. */
record Cell(Suite suite, Load load) {
    Scenario scenario() {
        return new Scenario(suite.toString(), load.label());
    }
}
