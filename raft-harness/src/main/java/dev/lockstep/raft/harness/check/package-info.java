/** Checks a workload's history against the cluster's state. Runs on the test thread. */
@NullMarked
package dev.lockstep.raft.harness.check;

import org.jspecify.annotations.NullMarked;
