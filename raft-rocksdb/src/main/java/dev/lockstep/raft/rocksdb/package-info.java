/** State machines on RocksDB. Extend {@link dev.lockstep.raft.rocksdb.RocksStateMachine}. */
@NullMarked
package dev.lockstep.raft.rocksdb;

import org.jspecify.annotations.NullMarked;
