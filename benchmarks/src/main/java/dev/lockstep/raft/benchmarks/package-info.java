/** Benchmarks of the JSON and RocksDB state machines. */
@NullMarked
package dev.lockstep.raft.benchmarks;

import org.jspecify.annotations.NullMarked;
