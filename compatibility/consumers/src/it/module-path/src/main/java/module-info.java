module dev.lockstep.consumers {
    requires dev.lockstep.raft.config;
    requires dev.lockstep.raft.shards;
    requires dev.lockstep.raft.storage;
    requires dev.lockstep.raft.storage.tools;
    requires dev.lockstep.raft.testkit;
    requires dev.lockstep.raft.transport.netty;
}
