module dev.lockstep.rocks {
    requires dev.lockstep.raft.rocksdb;
}
