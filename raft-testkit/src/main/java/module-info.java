/**
 * Provides test clusters, deterministic simulation with fault injection, and correctness checkers.
 */
module dev.lockstep.raft.testkit {
    requires transitive dev.lockstep.raft.core;
    requires transitive dev.lockstep.raft.storage;
    requires dev.lockstep.raft.transport.netty;
    requires java.management;
    requires org.slf4j;
    requires static org.jspecify;
    requires static org.junit.jupiter.api;

    exports dev.lockstep.raft.testkit;
    exports dev.lockstep.raft.testkit.check;
    exports dev.lockstep.raft.testkit.cluster;
    exports dev.lockstep.raft.testkit.contract;
    exports dev.lockstep.raft.testkit.disk;
    exports dev.lockstep.raft.testkit.net;
    exports dev.lockstep.raft.testkit.report;
    exports dev.lockstep.raft.testkit.sim;
    exports dev.lockstep.raft.testkit.upgrade;

    provides dev.lockstep.raft.runtime.logging.Loggers.Decorator with
            dev.lockstep.raft.testkit.logging.QuietLogging;

    opens dev.lockstep.raft.testkit.cluster to
            org.junit.platform.commons;
    opens dev.lockstep.raft.testkit.contract to
            org.junit.platform.commons;
}
