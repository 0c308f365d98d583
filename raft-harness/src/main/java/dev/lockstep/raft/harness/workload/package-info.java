/**
 * Generates client load during faults and records its history. Each client runs on its own thread.
 */
@NullMarked
package dev.lockstep.raft.harness.workload;

import org.jspecify.annotations.NullMarked;
