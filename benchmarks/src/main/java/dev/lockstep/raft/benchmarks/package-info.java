/** Benchmarks of the core, the codec, the write-ahead log and whole clusters. */
@NullMarked
package dev.lockstep.raft.benchmarks;

import org.jspecify.annotations.NullMarked;
