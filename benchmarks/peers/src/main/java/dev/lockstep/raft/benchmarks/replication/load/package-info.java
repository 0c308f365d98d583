/** Closed-loop and open-loop load generation. */
@NullMarked
package dev.lockstep.raft.benchmarks.replication.load;

import org.jspecify.annotations.NullMarked;
