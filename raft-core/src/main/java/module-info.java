/**
 * The Raft protocol as a pure state machine, the runtime that drives it, and the application's API.
 */
// The targets of the qualified exports are built after this module.
@SuppressWarnings("module")
module dev.lockstep.raft.core {
    requires org.slf4j;
    // Optional: without it, no flight recorder events are emitted.
    requires static jdk.jfr;
    requires static org.jspecify;

    exports dev.lockstep.raft.backup;
    exports dev.lockstep.raft.message;
    exports dev.lockstep.raft.model;
    exports dev.lockstep.raft.node;
    exports dev.lockstep.raft.spi;
    exports dev.lockstep.raft.applied to
            dev.lockstep.raft.storage.tools;
    exports dev.lockstep.raft.concurrent to
            dev.lockstep.raft.admin,
            dev.lockstep.raft.client,
            dev.lockstep.raft.coordination,
            dev.lockstep.raft.metrics.micrometer,
            dev.lockstep.raft.rocksdb,
            dev.lockstep.raft.shards,
            dev.lockstep.raft.spring,
            dev.lockstep.raft.storage,
            dev.lockstep.raft.testkit,
            dev.lockstep.raft.transport.netty;
    exports dev.lockstep.raft.core to
            dev.lockstep.raft.testkit;
    exports dev.lockstep.raft.core.event to
            dev.lockstep.raft.testkit;
    exports dev.lockstep.raft.node.direct to
            dev.lockstep.raft.client,
            dev.lockstep.raft.coordination,
            dev.lockstep.raft.metrics.micrometer;
    exports dev.lockstep.raft.quorum to
            dev.lockstep.raft.admin;
    exports dev.lockstep.raft.run to
            dev.lockstep.raft.storage,
            dev.lockstep.raft.transport.netty;
    exports dev.lockstep.raft.runtime.apply to
            dev.lockstep.raft.storage.tools,
            dev.lockstep.raft.testkit;
    exports dev.lockstep.raft.runtime.plugin to
            dev.lockstep.raft.storage.tools,
            dev.lockstep.raft.testkit;
    exports dev.lockstep.raft.runtime.backup to
            dev.lockstep.raft.storage.tools;
    exports dev.lockstep.raft.runtime.capability to
            dev.lockstep.raft.admin,
            dev.lockstep.raft.client,
            dev.lockstep.raft.transport.netty;
    exports dev.lockstep.raft.runtime.files to
            dev.lockstep.raft.storage,
            dev.lockstep.raft.storage.tools;
    exports dev.lockstep.raft.runtime.group to
            dev.lockstep.raft.client;
    exports dev.lockstep.raft.runtime.hash to
            dev.lockstep.raft.jackson,
            dev.lockstep.raft.transport.netty;
    exports dev.lockstep.raft.runtime.health to
            dev.lockstep.raft.admin;
    exports dev.lockstep.raft.runtime.logging to
            dev.lockstep.raft.admin,
            dev.lockstep.raft.storage,
            dev.lockstep.raft.testkit;
    exports dev.lockstep.raft.runtime.loop to
            dev.lockstep.raft.client;
    exports dev.lockstep.raft.runtime.options to
            dev.lockstep.raft.admin,
            dev.lockstep.raft.client,
            dev.lockstep.raft.config,
            dev.lockstep.raft.storage.tools,
            dev.lockstep.raft.transport.netty;
    exports dev.lockstep.raft.runtime.request to
            dev.lockstep.raft.client,
            dev.lockstep.raft.coordination,
            dev.lockstep.raft.jackson,
            dev.lockstep.raft.metrics.micrometer,
            dev.lockstep.raft.rocksdb,
            dev.lockstep.raft.storage.tools,
            dev.lockstep.raft.testkit;
    exports dev.lockstep.raft.runtime.result to
            dev.lockstep.raft.client;
    exports dev.lockstep.raft.runtime.session to
            dev.lockstep.raft.client,
            dev.lockstep.raft.shards;
    exports dev.lockstep.raft.runtime.subscription to
            dev.lockstep.raft.coordination,
            dev.lockstep.raft.spring;

    uses dev.lockstep.raft.runtime.logging.Loggers.Decorator;
}
