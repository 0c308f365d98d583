/** The driver that compares replication with other Raft implementations. */
@NullMarked
package dev.lockstep.raft.benchmarks.replication;

import org.jspecify.annotations.NullMarked;
