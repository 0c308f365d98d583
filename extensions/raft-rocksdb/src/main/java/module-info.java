/** State machines whose state is kept in RocksDB. */
// RocksDB's jar has no module descriptor.
@SuppressWarnings({"requires-automatic", "requires-transitive-automatic"})
module dev.lockstep.raft.rocksdb {
    requires transitive dev.lockstep.raft.core;
    requires transitive rocksdbjni;
    requires java.management;
    requires org.slf4j;
    requires static org.jspecify;

    exports dev.lockstep.raft.rocksdb;
}
